import { randomUUID } from 'node:crypto'
import { joinCluster } from 'gyre'
import { Entity, entities, memoryStore } from 'gyre/entities'

class Counter extends Entity {
  state = { count: 0 }

  add() {
    return ++this.state.count
  }
}

export const cluster = await joinCluster()
const counters = entities(cluster, 'counters', Counter, {
  store: memoryStore(),
  ring: { slots: 16 },
})
let served = 0

/** The result depends on the cluster, a module variable, the clock and random numbers. */
export async function add(key) {
  return {
    count: await counters.get(key).add(),
    served: ++served,
    at: Date.now(),
    id: randomUUID(),
  }
}
