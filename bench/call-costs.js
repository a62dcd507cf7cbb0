// Compares the CPU time of requests and entity writes with that of another build, both with `keys`. The
// builds take turns in many short rounds, so that a change in the speed of the machine affects both.
//
//     npm run bench -- call-costs --set release=COMMIT_OR_FOLDER
import { PREVIOUS_RELEASE } from '../test/released/releases.js'
import { CURRENT_BUILD } from './entities/build.js'
import { buildsOf, counters, formatRuns, inTurn } from './entities/runs.js'
import { withServices } from './entities/service.js'
import { runWorkload } from './entities/steady.js'
import { table } from './report.js'
import { warmUp } from './warm-up.js'

const PROCESSES = 3
const ROUND_MS = 80
/** V8 optimises the code again for each workload. */
const WARM_UP_MS = 1_000

/** Sends requests from the first process to the second, and returns the CPU time of both per request. */
const requests = (callers) => async (service, ms) => {
  const [client, server] = service.members
  const cpuMs = async () => (await client.call('cpuMs')) + (await server.call('cpuMs'))
  const before = await cpuMs()
  const calls = await client.call('request', { to: server.identity.id, callers, ms })
  return (1_000 * ((await cpuMs()) - before)) / calls
}

const writes = (callers) => async (service, ms) =>
  (await runWorkload(service, { callers, ms }, 1)).cpuMicros

const WORKLOADS = {
  'Request, 128 in flight': requests(128),
  'Request, 8 in flight': requests(8),
  'Request, 1 in flight': requests(1),
  'Entity write, 63 callers': writes(63),
  'Entity write, 3 callers': writes(3),
}

async function alternate(services, measure, { rounds, timeScale }) {
  const costs = { current: [], earlier: [] }
  for (const service of Object.values(services)) await measure(service, WARM_UP_MS * timeScale)
  for (let round = 0; round < rounds; round++) {
    for (const [name, service] of inTurn(Object.entries(services), round)) {
      costs[name].push(await measure(service, ROUND_MS))
    }
  }
  return costs
}

export function benchCallCosts(settings = {}) {
  const { rounds = 31, timeScale = 1, build = CURRENT_BUILD, release = PREVIOUS_RELEASE } = settings
  const options = {}
  for (const [name, own] of Object.entries(buildsOf({ compare: true, release, build }))) {
    options[name] = { ...counters(1, own), isEncrypted: true }
  }
  return withServices(options, PROCESSES, async (services) => {
    for (const service of Object.values(services)) {
      await service.stabilise()
      await warmUp(service, (callers, ms) => runWorkload(service, { callers, ms }, 1), timeScale)
    }
    const results = {}
    for (const [name, measure] of Object.entries(WORKLOADS)) {
      results[name] = await alternate(services, measure, { rounds, timeScale })
    }
    return results
  })
}

export function describeCallCosts(results) {
  const rows = Object.entries(results).map(([name, { current, earlier }]) => {
    const ratios = current.map((micros, round) => micros / earlier[round])
    return [name, formatRuns(current, 1), formatRuns(earlier, 1), formatRuns(ratios, 2)]
  })
  return table('CPU time of all processes per call, with `keys`', [
    ['Load', 'This build (µs)', 'Other build (µs)', 'Ratio within a round'],
    ...rows,
  ])
}
