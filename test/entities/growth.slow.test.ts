import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { measureGrowth } from '../../bench/growth/workload.js'
import { Entity, EntityTask, entities, memoryStore } from '../../lib/entities/index.js'
import { simulate } from '../../sim/index.js'
import { rounds } from '../support/rounds.js'

// The short form of `npm run bench growth`. It fails if a cost starts to follow the number of hosts.

const gyre = { simulate, entities, memoryStore, Entity, EntityTask }
const [FEW, MANY] = [3, rounds(30, 16)]

for (const store of ['database', 'memory']) {
  t.test(`with the ${store} store, costs follow the load instead of the hosts`, async (t) => {
    const measure = (hosts: number, replacements: number) => {
      return measureGrowth(gyre, { hosts, store, replacements, slots: 128 })
    }
    const [few, many] = [await measure(FEW, 1), await measure(MANY, rounds(MANY, 1))]
    const counters = store === 'database' ? ['bytes', 'requests'] : ['bytes']
    for (const phase of ['call', 'job', 'alarm', 'idle']) {
      for (const counter of counters) {
        const ratio = many[phase][counter] / few[phase][counter]
        t.ok(ratio <= 2, `${phase}: ${ratio.toFixed(2)} times the ${counter}`)
      }
    }
    t.same([few.failedCalls, many.failedCalls], [0, 0])
    if (store === 'database') {
      const { listed } = many.deploy
      t.ok(listed <= 30, `a deploy lists a waiting task ${listed} times`)
    } else {
      const perPair = Math.round(many.start.bytes / MANY ** 2)
      t.ok(
        perPair <= 4_500,
        `in a start, the busiest host sends ${perPair} bytes per pair of hosts`,
      )
    }
  })
}
