import t from 'tap'
import type { StateTransferHooks } from '../../../../lib/index.js'
import { simulate } from '../../../../sim/index.js'
import { StatefulMember, forever, withState } from '../stateful-members.js'
import { withRings } from '../with-rings.js'

// Tests how state transfer handles hooks that run slowly, throw or hang, and hooks that are
// registered late.

t.test('slots move only as fast as the receiver unpacks them', async (t) => {
  await withState(2, { slots: 512 }, async (world, [a, b]) => {
    let [unpacking, most, slowestMs] = [0, 0, 0]
    b.beforeAcquire = async () => {
      most = Math.max(most, ++unpacking)
      await world.sleep(700)
      unpacking--
    }
    b.ring.on('acquire', ({ slots }) => {
      const since = world.now
      for (const slot of slots) {
        void b.ring.runSlot(slot, () => void (slowestMs = Math.max(slowestMs, world.now - since)))
      }
    })
    await a.cluster.leave()
    await world.sleep(1_000)
    t.equal(b.intact.length, 512)
    t.equal(most, 32)
    t.ok(slowestMs < 750, `a request waited ${slowestMs} ms`)
    t.same([...a.messages, ...b.messages], [])
  })
})

t.test('a member that is running out of leaveMs sends its states without waiting', async (t) => {
  await withState(2, { slots: 512 }, async (world, [a, b]) => {
    b.beforeAcquire = () => world.sleep(6_000)
    await a.cluster.leave()
    t.same(a.messages, [])
    await world.until(() => b.intact.length === 512, 60_000)
  })
})

t.test('a rejected acquire is retried with the same state while requests wait', async (t) => {
  await withState(2, {}, async (world, [a, b]) => {
    const [slot] = a.ring.owned
    const recoversAt = world.now + 3_000
    b.beforeAcquire = (one) => {
      if (one === slot && world.now < recoversAt) throw new Error('the database is down')
    }
    await a.cluster.leave()
    t.equal(await b.ring.runSlot(slot, () => b.memory.get(slot)), `state ${slot}`)
    t.match(b.faults, [{ code: 'HANDLER_FAILED', ring: 'jobs', slots: [slot] }])
    t.equal(b.faults.length, 1)
  })
})

t.test('STATE_LOST lists every slot whose hook fails or hangs', async (t) => {
  await withState(2, { drainMs: 300 }, async (world, [a, b]) => {
    const [packHangs, packThrows, unpackHangs, unpackThrows, empty] = a.ring.owned
    const fail = (hangs: number, throws: number) => (slot: number) => {
      if (slot === throws) throw new Error('no')
      return slot === hangs ? forever() : undefined
    }
    a.beforeRelease = fail(packHangs, packThrows)
    b.beforeAcquire = fail(unpackHangs, unpackThrows)
    a.memory.delete(empty)
    await a.cluster.leave()
    await world.sleep(1_000)
    t.same(a.lost, [packHangs, packThrows])
    t.same(b.lost, [packHangs, packThrows, unpackHangs, unpackThrows])
    t.equal(b.intact.length, 64 - 5)
    t.ok(
      a.messages.includes(
        `the state of slot ${packThrows} of ring "jobs" is lost: release() threw: no`,
      ),
    )
    await b.ring.runSlot(unpackHangs, () => t.pass('the slot serves requests'))
  })
})

t.test('release is retried only with retryRelease', async (t) => {
  await withState(2, {}, async (_world, [a, b]) => {
    a.removeCarrier()
    a.carry({ retryRelease: true })
    await Promise.all(a.ring.owned.map((slot) => a.ring.runSlot(slot, () => {})))
    const failed = new Set<number>()
    a.beforeRelease = (slot) => {
      if (failed.size < failed.add(slot).size) throw new Error('not yet')
    }
    await a.cluster.leave()
    t.same([a.lost, b.intact.length], [[], 64])
  })
})

t.test(
  'a state that is not bytes and an object without the required hooks are rejected',
  async (t) => {
    await withRings(2, { slots: 4 }, async (_world, clusters, rings) => {
      const [a, b] = rings.map((ring, index) => new StatefulMember(clusters[index], ring))
      t.throws(() => a.ring.carry(undefined as unknown as StateTransferHooks), {
        code: 'BAD_OPTION',
      })
      t.throws(() => a.ring.carry({ release() {} } as unknown as StateTransferHooks), {
        code: 'BAD_OPTION',
      })
      a.carry({ release: () => 'text' as unknown as Uint8Array })
      b.carry()
      t.throws(() => b.carry(), { code: 'BAD_OPTION', message: /already has state transfer hooks/ })
      const { owned } = a.ring
      await a.cluster.leave()
      t.same(a.lost, owned)
      t.match(a.messages[0], /expected a Uint8Array/)
    })
  },
)

t.test('a release hook may reuse its buffer', async (t) => {
  await withRings(2, {}, async (_world, clusters, rings) => {
    const scratch = Buffer.alloc(1)
    const wrong: number[] = []
    for (const ring of rings) {
      ring.carry({
        release: ({ slot }) => scratch.fill(slot),
        acquire: ({ slot }, state) => void (state && state[0] !== slot && wrong.push(slot)),
      })
    }
    await clusters[0].leave()
    t.same([wrong, rings[1].owned.length], [[], 64])
  })
})

t.test('no hook is called for a slot while an earlier call is still running', async (t) => {
  await withState(2, { drainMs: 200 }, async (world, [a, b]) => {
    const [slot] = a.ring.owned
    const calls: string[] = []
    b.beforeAcquire = (one) => one === slot && calls.push('acquire') && forever()
    b.beforeRelease = (one) => one === slot && calls.push('release')
    for (const weight of [0, 1, 0]) {
      a.cluster.setTraits({ weight })
      await world.sleep(3_000)
    }
    t.same(calls, ['acquire'])
    t.ok(b.messages.some((message) => /release\(\) .* was skipped/.test(message)))
    t.equal(b.intact.length, 63)
  })
})

t.test(
  'a handoff waits for hooks that are registered late, and reports missing hooks',
  async (t) => {
    await withState(3, { drainMs: 2_000 }, async (world, [a, b, c]) => {
      b.removeCarrier()
      c.removeCarrier()
      const { owned } = a.ring
      const left = a.cluster.leave()
      await world.sleep(1_500)
      t.same(a.ring.owned, owned, 'the slots are served meanwhile')
      b.carry()
      await left
      t.same(b.intact, b.ring.owned)
      t.same(
        a.lost,
        c.ring.owned.filter((slot) => owned.includes(slot)),
      )
      t.match(a.messages[0], /could not be sent to "node-2"/)
    })
  },
)

t.test(
  'replaced hooks pass their state on, and unregistering them afterwards has no effect',
  async (t) => {
    await withState(2, {}, async (world, [a, b]) => {
      const [slot] = a.ring.owned
      const run = a.ring.runSlot(slot, async () => {
        await world.sleep(100)
        a.memory.set(slot, 'changed')
      })
      const removeFirst = a.removeCarrier
      const next = new Map<number, string>()
      removeFirst()
      a.carry({}, next)
      removeFirst()
      await run
      t.equal(await a.ring.runSlot(slot, () => next.get(slot)), 'changed')
      t.same([a.memory.size, next.size], [0, a.ring.owned.length])
      await a.cluster.leave()
      t.same([a.messages, b.intact.length], [[], 63])
    })
  },
)

t.test('a state that waits for acquire survives the replacement of the hooks', async (t) => {
  await withState(2, { slots: 8 }, async (world, [a, b]) => {
    b.ring.on('acquire', () => b.removeCarrier())
    const [first, ...others] = a.ring.owned
    a.beforeRelease = (slot) => slot !== first && world.sleep(1_000)
    const left = a.cluster.leave()
    await world.until(() => b.ring.owned.includes(first), 1_000)
    await world.sleep(100)
    b.ring.removeAllListeners('acquire')
    b.carry()
    await left
    t.ok(others.length > 0)
    t.same([a.messages, b.messages, b.intact.length], [[], [], 8])
  })
})

t.test('slots that move after their hooks were removed are reported', async (t) => {
  await withState(3, {}, async (world, [a, b, c]) => {
    const { owned } = a.ring
    a.removeCarrier()
    await a.cluster.leave()
    t.same(a.lost, owned)
    t.match(a.messages[0], /^the state of slots \d+, .* had no state transfer hooks/)

    const moving = b.ring.owned
    b.ring.finalize(() => world.sleep(100).then(() => c.removeCarrier()))
    await b.cluster.leave()
    await world.sleep(11_000)
    t.ok(c.messages.some((message) => message.includes('the state transfer hooks were removed')))
    t.same(
      [...new Set([...b.lost, ...c.lost])].toSorted((x, y) => x - y),
      moving,
    )
  })
})

t.test(
  'a takeover reports the slots of the dead owner, and a cold start reports nothing',
  async (t) => {
    await withState(3, {}, async (world, [a, b, c]) => {
      t.same([...a.messages, ...b.messages, ...c.messages], [])
      const { owned } = a.ring
      c.removeCarrier()
      world.kill(0)
      await world.until(() => b.ring.owned.length + c.ring.owned.length === 64, 10_000)
      c.carry()
      t.same(
        [...b.lost, ...c.lost].toSorted((x, y) => x - y),
        owned,
      )
    })
  },
)

t.test('a large state has several parts in flight', async (t) => {
  const network = { latency: { kind: 'constant', ms: 100 } } as const
  await simulate({ nodes: 2, network, profile: 'wan' }, async (world) => {
    const clusters = await world.joinAll()
    const members = clusters.map((one) => new StatefulMember(one, one.ring('one', { slots: 1 })))
    for (const member of members) member.carry()
    await world.sleep(20_000)
    const [owner, next] = members.toSorted((x, y) => y.ring.owned.length - x.ring.owned.length)
    owner.memory.set(0, 'x'.repeat(20_000_000))
    let [packedAt, unpackedAt] = [0, 0]
    owner.beforeRelease = () => (packedAt = world.now)
    next.beforeAcquire = () => (unpackedAt = world.now)
    await owner.cluster.leave()
    t.equal(next.memory.get(0)?.length, 20_000_000)
    t.ok(unpackedAt - packedAt < 1_000, `${unpackedAt - packedAt} ms for 20 parts`)
  })
})

t.test('runs that keep overlapping finish before the state is packed', async (t) => {
  await withState(2, { drainMs: 5_000 }, async (world, [a, b]) => {
    const [slot] = a.ring.owned
    let count = 0
    const load = Array.from({ length: 80 }, async (_, index) => {
      await world.sleep(100 * index)
      const increment = async (): Promise<void> => {
        await world.sleep(900)
        a.memory.set(slot, `${++count}`)
      }
      await a.ring.runSlot(slot, increment).catch(() => {})
    })
    await world.sleep(500)
    await a.cluster.leave()
    await Promise.all(load)
    t.same([b.memory.get(slot), a.messages], [`${count}`, []])
  })
})

t.test('a listener that exceeds drainMs is reported with its slots', async (t) => {
  await withRings(2, { drainMs: 200 }, async (_world, clusters, rings) => {
    const [a, b] = rings.map((ring, index) => new StatefulMember(clusters[index], ring))
    const slots = a.ring.owned
    a.ring.on('release', forever)
    b.ring.on('prepare', forever)
    await a.cluster.leave()
    t.match(a.faults, [{ code: 'HANDLER_FAILED', slots, message: /^a listener of "release"/ }])
    t.match(b.faults, [{ code: 'HANDLER_FAILED', slots, message: /^a listener of "prepare"/ }])
  })
})
