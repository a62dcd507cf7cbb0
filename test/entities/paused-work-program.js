// The program of hidden-classes.release.real.test.ts. Two members run writes and jobs until V8 has optimised
// their code. The program then shrinks the heap as V8 does in an idle process.
//
//     node --expose-gc paused-work-program.js
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'gyre'
import { Entity, entities, memoryStore, queue } from 'gyre/entities'

const [ROUNDS, CALLERS, CALLS] = [3, 20, 25]

class Counter extends Entity {
  state = { count: 0 }
  add() {
    return ++this.state.count
  }
}

const members = []
for (let count = 0; count < 2; count++) {
  const seeds = members.map(({ cluster }) => cluster.self.endpoint)
  const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds })
  const counters = entities(cluster, 'counters', Counter, { store: memoryStore() })
  members.push({
    cluster,
    counters,
    jobs: queue(cluster, 'jobs', () => {}, { store: memoryStore() }),
  })
}

async function call(_, caller) {
  const { counters, jobs } = members[0]
  for (let count = 0; count < CALLS; count++) {
    await counters.get(`${caller} ${count}`).add()
    await jobs.get(`${caller}`).add(count)
  }
  while ((await jobs.get(`${caller}`).status()).jobs > 0) await sleep(10)
}

for (let round = 0; round < ROUNDS; round++)
  await Promise.all(Array.from({ length: CALLERS }, call))
await sleep(2_500)
// V8 retains an unused hidden class for two collections.
for (let count = 0; count < 3; count++)
  globalThis.gc({ type: 'major', execution: 'sync', flavor: 'last-resort' })
process.exit()
