import t from 'tap'
import { Entity, entities, memoryStore } from '../../../lib/entities/index.js'
import { simulate } from '../../../sim/index.js'

class Counter extends Entity {
  state = 0
  add() {
    return ++this.state
  }
}

// Each letter is the domain of one member. The last member is unreliable, and domain `a` then fails.
const CASES = [
  { option: 'host', layout: 'aaab', fault: 'kill', yields: false },
  { option: 'host', layout: 'bbbb', fault: 'kill', yields: true },
  { option: 'zone', layout: 'aabcc', fault: 'crash', yields: false },
  { option: 'zone', layout: 'abcc', fault: 'crash', yields: true },
] as const

for (const { option, layout, fault, yields } of CASES) {
  t.test(`an unreliable member does not expose the layout ${layout} to a lost ${option}`, (t) => {
    return simulate({ nodes: layout.length, seed: 1, limitMs: 1e6 }, async (world) => {
      const others = [...layout].map((_, index) => index)
      const last = others.pop() as number
      async function start(index: number) {
        const cluster = await world.join(index, { [option]: layout[index] })
        cluster.on('fault', () => {})
        const options = { ring: { slots: 16 }, store: memoryStore() }
        const counters = world.node(index).run(() => entities(cluster, 'work', Counter, options))
        return { cluster, counters }
      }
      for (const index of others) await start(index)
      const { cluster, counters } = await start(last)
      const add = (_, key) => counters.get(`key-${key}`).add()
      const addAll = () => world.node(last).run(() => Promise.all(Array.from({ length: 40 }, add)))
      await world.sleep(20_000)
      await addAll()

      for (let outage = 0; outage < 2; outage++) {
        const heal = world.partition([others, [last]])
        await world.sleep(10_000)
        heal()
        await world.sleep(15_000)
      }
      const problems = cluster.status().troubles.map(({ message }) => message)
      t.match(problems.join(), yields ? /has given up its slots/ : /loss of one zone or machine/)

      for (const index of others) if (layout[index] === 'a') world[fault](index)
      await world.sleep(40_000)
      t.same([...new Set(await addAll())], [2])
    })
  })
}
