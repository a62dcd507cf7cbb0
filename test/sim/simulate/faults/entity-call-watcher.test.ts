import t from 'tap'
import { Entity, entities, queue } from '../../../../lib/entities/index.js'
import { simulate } from '../../../../sim/index.js'

class Board extends Entity {
  state = { count: 0 }

  record() {
    this.state.count++
  }

  read() {
    return this.state.count
  }
}

/** Runs one job that calls an entity without a call id, and returns how often the call took effect. */
function countOf(faults) {
  const types = []
  async function program(node) {
    const cluster = await node.join()
    const options = { store: node.store.entities, ring: { slots: 4 } }
    const boards = entities(cluster, 'boards', Board, options)
    const jobs = queue(cluster, 'jobs', () => boards.get('all').record(), options)
    types[node.index] = { boards, jobs }
  }
  return simulate({ nodes: 2, program, faults, durationMs: 10_000 }, async (world) => {
    await world.sleep(5_000)
    world.node(0).run(() => void types[0].jobs.get('key').add(1))
    await world.sleep(40_000)
    return world.node(0).run(() => types[0].boards.get('all').read())
  })
}

t.test('a kill at the return of an entity call repeats the job that has made it', async (t) => {
  const trigger = { on: 'entity', text: 'boards.record' }
  t.equal(await countOf([]), 1)
  t.equal(await countOf([{ kind: 'kill', atMs: 0, trigger }]), 2)
})

t.test('an entity call matches neither another method nor the trigger any', async (t) => {
  for (const trigger of [
    { on: 'entity', text: 'boards.read' },
    { on: 'any', text: 'boards' },
  ])
    t.equal(await countOf([{ kind: 'kill', atMs: 0, trigger: { ...trigger, withinMs: 9_000 } }]), 1)
})
