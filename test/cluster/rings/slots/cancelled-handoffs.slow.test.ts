import { EventEmitter, once } from 'node:events'
import t from 'tap'
import { simulate } from '../../../../sim/index.js'
import { StatefulMember, forever, withState } from '../stateful-members.js'

// Tests state transfer when a handoff is cancelled or one of its members stops.

t.test('a cancelled handoff frees the memory of both members', async (t) => {
  await withState(2, {}, async (world, [a, b]) => {
    const [broken] = a.ring.owned
    a.beforeRelease = async (slot) => {
      if (slot === broken) throw new Error('no')
    }
    a.ring.finalize(() => world.sleep(1_000))
    a.cluster.setTraits({ weight: 0 })
    await world.until(() => a.memory.size === 1, 2_000)
    t.ok(b.exchange.receiver.incoming.size > 0)
    a.cluster.setTraits({ weight: 1 })
    await world.sleep(2_000)
    t.same([b.exchange.receiver.incoming.size, a.exchange.sender.unconfirmedCount], [0, 0])
    t.same(a.lost, [broken], 'a release that has thrown may have destroyed the state')
    t.equal(a.intact.length + b.intact.length, 63)
  })
})

t.test('a slot moves with its state after an earlier handoff was cancelled', async (t) => {
  await withState(2, {}, async (world, [a, b]) => {
    const { owned } = a.ring
    a.ring.finalize(() => world.sleep(1_000))
    a.cluster.setTraits({ weight: 0 })
    await world.until(() => a.memory.size === 0, 2_000)
    a.cluster.setTraits({ weight: 1 })
    await world.sleep(3_000)
    t.same(a.intact, owned, 'the first handoff has been cancelled')
    a.cluster.setTraits({ weight: 0 })
    await world.until(() => a.ring.owned.length === 0, 5_000)
    await world.sleep(1_000)
    t.same([b.intact.length, a.lost, b.lost], [64, [], []])
  })
})

t.test(
  'a slot that is lost during its handoff is reported, and its transfer is cancelled',
  async (t) => {
    await withState(2, { slots: 256 }, async (world, [a, b]) => {
      const { owned } = a.ring
      a.ring.finalize(forever)
      a.cluster.setTraits({ weight: 0 })
      await world.until(() => a.memory.size < owned.length, 2_000)
      await world.sleep(100)
      ;(a.ring as any).end(false)
      await world.sleep(1_000)
      t.same([a.lost, b.exchange.receiver.incoming.size], [owned, 0])
      t.match(a.messages[0], /^the state of slots (\d+, ){7}\d+ and \d+ more of ring "jobs"/)
    })
  },
)

t.test('a slot that stays is acquired again once an overdue release has finished', async (t) => {
  for (const closes of [false, true]) {
    await withState(2, { drainMs: 200 }, async (world, [a]) => {
      const [slot] = a.ring.owned
      const calls: string[] = []
      a.beforeRelease = async (one) => {
        if (one !== slot) return
        a.cluster.setTraits({ weight: 1 })
        await world.sleep(3_000)
        calls.push('release')
      }
      a.beforeAcquire = (one) => one === slot && calls.push('acquire')
      a.cluster.setTraits({ weight: 0 })
      await world.sleep(2_000)
      if (closes) await a.cluster.close()
      await world.sleep(3_000)
      t.same(calls, closes ? ['release'] : ['release', 'acquire'])
      t.same([a.lost, a.intact.includes(slot)], [[], !closes])
    })
  }
})

t.test('a receiver that closes frees the states that it holds', async (t) => {
  await withState(2, {}, async (world, [a, b]) => {
    a.ring.finalize(() => world.sleep(1_000))
    a.cluster.setTraits({ weight: 0 })
    await world.until(() => b.exchange.receiver.incoming.size > 0, 2_000)
    await b.cluster.close()
    t.equal(b.exchange.receiver.incoming.size, 0)
  })
})

t.test('acquire is not called for a slot that was lost while it waited', async (t) => {
  await withState(1, { slots: 64 }, async (world, [a]) => {
    let calls = 0
    a.beforeAcquire = () => ++calls && world.sleep(100)
    a.removeCarrier()
    a.carry()
    await world.sleep(10)
    await a.cluster.close()
    await world.sleep(1_000)
    t.equal(calls, 32)
  })
})

t.test('a successor that leaves at the same time passes the state on', async (t) => {
  const network = { latency: { kind: 'constant', ms: 15 } } as const
  for (let offsetMs = 0; offsetMs < 200; offsetMs += 15) {
    await simulate({ nodes: 3, network }, async (world) => {
      const clusters = await world.joinAll()
      const members = clusters.map((one) => new StatefulMember(one, one.ring('one', { slots: 1 })))
      for (const member of members) member.carry()
      await world.sleep(2_000)
      const [owner, next, third] = members[0].ring
        .preferenceList('k', 3)
        .map(({ id }) => members[Number(id.slice(5))])
      owner.fill()
      const later = world.sleep(offsetMs).then(() => next.cluster.leave())
      await Promise.all([owner.cluster.leave(), later])
      t.same(
        [third.intact, members.flatMap(({ messages }) => messages)],
        [[0], []],
        `${offsetMs} ms`,
      )
    })
  }
})

t.test('a slot is passed on only after the voters have granted it to its new owner', async (t) => {
  const options = { mode: 'majority', voters: ['node-0', 'node-1', 'node-2'] } as const
  await withState(5, options, async (world, members) => {
    const [giver, middle] = members.slice(3)
    const { ownershipDriver } = (middle.ring as any).ringInstance
    const send = ownershipDriver.send.bind(ownershipDriver)
    let asksAt = 0
    ownershipDriver.send = (to: string, message: { kind: string }) => {
      if (message.kind !== 'ask' || world.now >= asksAt) send(to, message)
    }
    middle.ring.on('prepare', () => (asksAt = world.now + 300))
    middle.ring.on('acquire', () => middle.cluster.leave())
    await giver.cluster.leave()
    await world.sleep(8_000)
    t.same(
      members.flatMap(({ messages }) => messages),
      [],
    )
    t.equal(members.flatMap(({ intact }) => intact).length, 64)
  })
})

t.test('a drain from an earlier period of ownership completes no later handoff', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const clusters = await world.joinAll()
    const rings = clusters.map((cluster) => cluster.ring('jobs', { slots: 1, drainMs: 120_000 }))
    await world.sleep(20_000)
    const a = rings.findIndex((ring) => ring.owned.length > 0)
    const [b, c] = [(a + 1) % 3, (a + 2) % 3]
    const assignTo = (owner: number) =>
      clusters.forEach((cluster, at) => cluster.setTraits({ weight: Number(at === owner) }))
    const untilOwner = (owner: number) =>
      world.until(() => rings.every((ring, at) => ring.owns('key') === (at === owner)), 60_000)

    const firstDrain = new EventEmitter()
    const ended = once(firstDrain, 'end')
    rings[a].on('release', () => ended)
    assignTo(b)
    await world.sleep(1_500)
    const heal = world.partition([[a], [b, c]])
    await world.until(() => rings[b].owns('key'), 60_000)
    await world.sleep(8_000)
    heal()
    await untilOwner(b)
    assignTo(a)
    await untilOwner(a)

    assignTo(b)
    await world.sleep(1_500)
    const run = rings[a].run('key', (own) => world.sleep(2_000).then(() => own.check()))
    await world.sleep(500)
    firstDrain.emit('end')
    t.ok(await run, 'the run keeps its slot until it has finished')
    await untilOwner(b)
  })
})
