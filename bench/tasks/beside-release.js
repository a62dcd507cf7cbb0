// Compares the empty jobs per CPU second of this build with those of another version, in alternating rounds.
//
//     node --import=./test/typescript.mjs bench/tasks/beside-release.js FOLDER
//
// FOLDER is a built checkout of the other version.
import { resolve } from 'node:path'
import { Redis } from 'ioredis'
import { startRedis } from '../../test/support/redis.js'
import { formatRatio, formatRuns, inTurn } from '../entities/runs.js'
import { freePort, printTables, table } from '../report.js'
import { redisCpuSeconds } from '../safety/servers.js'
import { withFleet } from './fleet.js'
import { runEmptyJobs } from './trials.js'

const [WARM_UPS, ROUNDS] = [2, 5]
if (process.argv[2] === undefined) throw new Error('expected the folder of another version')
const build = resolve(process.argv[2])

function compare(options, serverCpuSeconds) {
  const run = async (fleets) => {
    const rates = { own: [], other: [] }
    for (let round = 0; round < WARM_UPS + ROUNDS; round++) {
      for (const name of inTurn(Object.keys(rates), round)) {
        const result = await runEmptyJobs(fleets[name], { round, count: 1_500, serverCpuSeconds })
        if (round >= WARM_UPS) rates[name].push(result.perCpuSecond)
      }
    }
    return [formatRuns(rates.own), formatRuns(rates.other), formatRatio(rates.own, rates.other)]
  }
  return withFleet({ ...options, concurrency: 50 }, (own) => {
    return withFleet({ ...options, concurrency: 50, build }, (other) => run({ own, other }))
  })
}

const port = await freePort()
const server = await startRedis(port)
const client = new Redis({ path: server.path })
try {
  const serverCpuSeconds = () => redisCpuSeconds(client)
  const rows = [
    ['Store', 'This build', 'Other version', 'Ratio'],
    ['Memory', ...(await compare({}, serverCpuSeconds))],
    ['Redis', ...(await compare({ port }, serverCpuSeconds))],
  ]
  printTables(table('Empty jobs per CPU second', rows))
} finally {
  client.disconnect()
  await server.stop()
}
