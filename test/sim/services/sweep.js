// Sweeps the unedited examples and the adapters, or the named services:
//
//     node --import=./test/typescript.mjs test/sim/services/sweep.js 1..100 [SERVICE...]
import { parseSeeds } from '../../../sim/command/sweep-command.ts'
import { HTTP_SERVICES } from './http-services.js'
import { runService } from './service-run.js'
import { SOCKET_SERVICES } from './socket-services.js'

const services = { ...HTTP_SERVICES, ...SOCKET_SERVICES }
const [seeds = '1..100', ...names] = process.argv.slice(2)
const [first, last] = parseSeeds(seeds)

for (const name of names.length > 0 ? names : Object.keys(services)) {
  let failures = 0
  for (let seed = first; seed <= last; seed++) {
    try {
      await runService(services[name], seed)
    } catch (error) {
      console.error(`${name}, seed ${seed}: ${error.stack}`)
      failures++
      process.exitCode = 1
    }
  }
  console.log(`${name}: ${failures} of ${last - first + 1} seeds failed`)
}
