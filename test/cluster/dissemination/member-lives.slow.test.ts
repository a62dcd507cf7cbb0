import t from 'tap'
import { MAX_VERSION } from '../../../lib/state/shared-state-store.js'
import { simulate } from '../../../sim/index.js'
import { componentsOf } from '../../support/components.js'

const bytes = (text) => Buffer.from(text)
const text = (value) => (value === undefined ? '-' : Buffer.from(value).toString())

/** Records the `state` events of a member. */
function eventsOf(cluster) {
  const events = []
  cluster.on('state', ({ key, value, reason }) => {
    events.push([key, text(value), reason].filter(Boolean).join(' '))
  })
  return events
}

/** Runs a test once node-0 has seen the entries "ann" and "bob" of node-2. */
function withEntries(test, options = {}) {
  return simulate({ nodes: 3, seed: 1, limitMs: 1e7 }, async (world) => {
    const [observer, other, owner] = await world.joinAll(options)
    const events = eventsOf(observer)
    for (const key of ['ann', 'bob']) owner.state.set(key, bytes('in'))
    await world.until(() => events.length === 2, 10_000)
    events.length = 0
    await test({ world, observer, other, owner, events })
  })
}

const DEPARTED = ['ann - departed', 'bob - departed']

for (const departure of ['leave', 'kill', 'crash']) {
  t.test(`the entries of a member are removed once after a ${departure}`, (t) => {
    const options = { protocol: { tombstoneMs: 120_000 } }
    return withEntries(async ({ world, observer, owner, events }) => {
      await (departure === 'leave' ? owner.leave() : world[departure](2))
      await world.sleep(60_000)
      t.same(events, DEPARTED)
      t.equal(text(observer.state.get('ann', 'node-2')), 'in', 'the last entries stay readable')
      await world.sleep(300_000)
      t.equal(observer.state.of('node-2').size, 0, 'the member has been forgotten')
      t.same(events, DEPARTED)
    }, options)
  })
}

t.test('the entries of a member are restored when it returns', (t) => {
  return withEntries(async ({ world, events }) => {
    world.suspend(2, 30_000)
    await world.sleep(90_000)
    t.same(events, [...DEPARTED, 'ann in returned', 'bob in returned'])
  })
})

t.test('a suspicion and a local shutdown remove no entry', (t) => {
  return withEntries(async ({ world, observer, events }) => {
    const states = []
    observer.on('member', ({ id, state }) => id === 'node-2' && states.push(state))
    world.suspend(2, 1_500)
    await world.sleep(30_000)
    t.same(states, ['suspect', 'alive'])
    await observer.leave()
    await world.sleep(30_000)
    t.same(events, [])
  })
})

t.test('a restarted member returns without the entries of its predecessor', (t) => {
  return withEntries(async ({ world, events }) => {
    world.kill(2)
    await world.sleep(30_000)
    ;(await world.join(2)).state.set('bob', bytes('in'))
    await world.sleep(30_000)
    t.same(events, [...DEPARTED, 'ann -', 'bob in returned'])
  })
})

t.test('an update that arrives after the departure is reported and then removed', (t) => {
  return withEntries(async ({ world, observer, owner, events }) => {
    owner.state.set('last', bytes('words'))
    const facts = [componentsOf(owner).disseminator.states.of('node-2').after(0)]
    world.kill(2)
    await world.sleep(30_000)
    const packet = { broadcasts: [], facts, stateLow: 0, stateHigh: 0 }
    componentsOf(observer).disseminator.receive('node-1', packet)
    t.same(events, [...DEPARTED, 'last words', 'last - departed'])
  })
})

t.test('changes still arrive after the highest version', (t) => {
  return withEntries(async ({ world, observer, owner, events }) => {
    componentsOf(owner).disseminator.states.of('node-2').upto = MAX_VERSION - 1
    for (const change of [['ann', 'a'], ['bob'], ['ann', 'b']]) {
      if (change.length === 1) owner.state.delete(change[0])
      else owner.state.set(change[0], bytes(change[1]))
      await world.sleep(2_000)
    }
    t.same(events, ['ann a', 'bob -', 'ann b'])
    t.same([...observer.state.of('node-2').keys()], ['ann'])
  })
})

for (const hasSeeds of [true, false]) {
  for (const stepSeconds of [0, -1, -60]) {
    const situation = `${hasSeeds ? 'with' : 'without'} seeds and a clock step of ${stepSeconds} s`
    t.test(`the first updates after an immediate restart arrive, ${situation}`, async (t) => {
      await simulate({ nodes: 3, seed: 2 }, async (world) => {
        const peers = [await world.join(0), await world.join(1)]
        const received = peers.map((peer) => {
          const bodies = []
          peer.handle('news', ({ body }) => void bodies.push(text(body)))
          return bodies
        })
        const publish = (cluster, value) => {
          cluster.handle('news', () => {})
          cluster.state.set('life', bytes(value))
          cluster.broadcast('news', bytes(value))
        }
        const isEverywhere = (value) => {
          const values = peers.map(({ state }) => text(state.get('life', 'node-2')))
          return [...values, ...received.map((bodies) => bodies.at(-1))].every((v) => v === value)
        }
        await world.sleep(40_000 - (world.now % 1_000))
        const second = () => Math.floor(world.node(2).now() / 1_000)
        const startedAt = second()
        publish(await world.join(2), 'first')
        await world.until(() => isEverywhere('first'), 1_000)
        world.kill(2)
        t.equal(second(), startedAt, 'the process has ended in the second of its start')
        world.stepClock(2, stepSeconds)
        const again = await world.join(2, hasSeeds ? {} : { seeds: [] })
        await world.until(() => again.members.length === 3, 60_000)
        publish(again, 'second')
        await world.until(() => isEverywhere('second'), 2_000)
        t.same(received[0], ['first', 'second'])
      })
    })
  }
}

for (const stop of ['leave', 'kill']) {
  t.test(`the first broadcast arrives after a ${stop} that the peers have seen`, async (t) => {
    // An ordinary sync contains a departed member only if its bucket also has a live member.
    for (const id of ['ann', 'bob', 'eve']) {
      await simulate({ nodes: 3, seed: 1 }, async (world) => {
        const peers = [await world.join(0), await world.join(1)]
        const owner = await world.join(2, { id })
        const received = []
        peers[0].handle('news', ({ body }) => void received.push(text(body)))
        owner.broadcast('news', bytes('first'))
        await world.sleep(3_000)
        if (stop === 'leave') await owner.leave()
        world.kill(2)
        await world.until(() => peers.every(({ members }) => members.length === 2), 10_000)
        world.stepClock(2, -60)
        const again = await world.join(2, { id })
        again.broadcast('news', bytes('second'))
        await world.sleep(5_000)
        t.same(received, ['first', 'second'], id)
      })
    }
  })
}

t.test('a founder that has changed its metadata still delivers its early broadcasts', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const founder = await world.join(0, { seeds: [] })
    founder.handle('news', () => {})
    founder.broadcast('news', bytes('early'))
    founder.ring('jobs')
    await world.sleep(2_000)
    const received = []
    const second = await world.join(1)
    second.handle('news', ({ body }) => void received.push(text(body)))
    founder.broadcast('news', bytes('late'))
    await world.sleep(10_000)
    t.same(received.toSorted(), ['early', 'late'])
  })
})
