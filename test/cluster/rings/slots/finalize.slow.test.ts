import t from 'tap'
import type { Finalizer } from '../../../../lib/index.js'
import { StatefulMember, forever, withState } from '../stateful-members.js'
import { withRings } from '../with-rings.js'

const MAJORITY = { mode: 'majority', voters: ['node-0', 'node-1', 'node-2'] } as const

t.test('the hooks of a handoff run in the documented order', async (t) => {
  await withState(2, {}, async (world, members) => {
    const [a, b] = members
    const [slot] = a.ring.owned
    const order: string[] = []
    const step = async (name: string, ms: number, ...slots: number[]): Promise<void> => {
      if (!slots.includes(slot)) return
      await world.sleep(ms)
      order.push(name)
    }
    for (const { ring } of members) {
      ring.each(async (own) => {
        if (ring === b.ring) return step('new worker', 1, own.slot)
        await new Promise((resolve) => own.signal.addEventListener('abort', resolve))
        await step('old worker', 20, own.slot)
      })
    }
    b.ring.on('prepare', ({ slots }) => step('prepare event', 50, ...slots))
    a.ring.on('release', ({ slots }) => step('release event', 10, ...slots))
    void a.ring.runSlot(slot, () => step('run', 500, slot))
    a.beforeRelease = (one) => step('release', 30, one)
    a.ring.finalize((own, { reason, to }) =>
      step(`finalize ${reason} ${to} ${own.check()}`, 20, own.slot),
    )
    b.ring.on('acquire', ({ slots }) => step('acquire event', 1, ...slots))
    b.beforeAcquire = (one) => step('acquire', 10, one)
    await a.cluster.leave()
    t.same(order, [
      'prepare event',
      'release event',
      'old worker',
      'run',
      'release',
      'finalize moved node-1 true',
      'acquire event',
      'acquire',
      'new worker',
    ])
  })
})

t.test('members that leave together can save every slot exactly once', async (t) => {
  for (const delayMs of [0, 2, 5, 30]) {
    await withState(3, {}, async (world, members) => {
      const saved: (string | undefined)[] = []
      for (const member of members) {
        member.beforeRelease = member.beforeAcquire = () => world.sleep(10)
        member.ring.finalize(async ({ slot, check }, { reason }) => {
          await world.sleep(10)
          if (reason === 'shutdown' && check()) saved.push(member.memory.get(slot))
        })
      }
      await Promise.all(
        members.map(({ cluster }, index) =>
          world.sleep(index * delayMs).then(() => cluster.leave()),
        ),
      )
      const all = Array.from({ length: 64 }, (_, slot) => `state ${slot}`)
      t.same(saved.toSorted(), all.toSorted(), `${delayMs} ms apart`)
      t.same(
        members.flatMap(({ messages }) => messages),
        [],
      )
    })
  }
})

t.test('the last member reports the slots that no finalize hook has saved', async (t) => {
  await withState(1, { slots: 4 }, async (_world, [a]) => {
    await a.cluster.leave()
    t.same(a.lost, [0, 1, 2, 3])
    t.match(a.messages, [/use ring.finalize\(\)/])
  })
  await withState(1, { slots: 4, drainMs: 200 }, async (_world, [a]) => {
    t.throws(() => a.ring.finalize('save' as unknown as Finalizer), { code: 'BAD_OPTION' })
    a.ring.finalize(() => t.fail('a removed hook has run'))()
    a.ring.finalize(() => {})
    a.ring.finalize(({ slot }) => {
      if (slot === 1) throw new Error('the disk is full')
      return slot === 2 ? forever() : undefined
    })
    await a.cluster.leave()
    t.same(a.lost, [1, 2])
    t.match(a.messages, [/^the finalize hook for slot 1 .* threw/, /slot 2 .* within drainMs/])
  })
})

t.test('a member that joins during a shutdown gets the slots once they are saved', async (t) => {
  await withState(2, { slots: 4 }, async (world, [a, b]) => {
    await b.ring.leave()
    const saved: number[] = []
    a.ring.finalize(({ slot }) =>
      world.sleep(slot === 0 ? 2_000 : 1_000).then(() => saved.push(slot)),
    )
    a.ring.on('release', () => {})
    const left = a.cluster.leave()
    await world.sleep(100)
    const ring = b.cluster.ring('jobs', { slots: 4 })
    const early: number[] = []
    ring.on('acquire', ({ slots }) => early.push(...slots.filter((slot) => !saved.includes(slot))))
    await left
    await ring.settled()
    t.same([saved.length, early, a.messages], [4, [], []])
  })
})

t.test(
  'a lost slot is finalized after its last run, and before it is acquired again',
  async (t) => {
    await withRings(3, MAJORITY, async (world, clusters, rings) => {
      const a = new StatefulMember(clusters[0], rings[0])
      const { owned } = a.ring
      const [slot] = owned
      const order: string[] = []
      const finalized: number[] = []
      a.ring.finalize(async (own, { reason }) => {
        finalized.push(own.slot)
        if (own.slot !== slot) return
        await world.sleep(5_000)
        order.push(`finalize ${reason} ${own.check()}`)
      })
      let heal = world.partition([[0], [1, 2]])
      await world.until(() => a.ring.owned.length === 0, 20_000)
      heal()
      await world.until(() => a.ring.owned.length === owned.length, 20_000)
      t.same(finalized, [], 'a lease that is renewed in time finalizes no slot')

      void a.ring.runSlot(slot, () => world.sleep(12_000).then(() => order.push('run')))
      heal = world.partition([[0], [1, 2]])
      await world.until(() => rings[1].owned.length + rings[2].owned.length === 64, 60_000)
      heal()
      await world.until(() => a.ring.owned.includes(slot), 60_000)
      await a.ring.runSlot(slot, () => order.push('next run'))
      t.same(order, ['run', 'finalize lost false', 'next run'])
      t.same(
        finalized.toSorted((x, y) => x - y),
        owned,
      )
    })
  },
)

t.test('close() finalizes the slots as lost, and does not wait', async (t) => {
  await withState(1, { slots: 2 }, async (world, [a]) => {
    const reasons: string[] = []
    a.ring.finalize((_own, { reason }) => reasons.push(reason) && forever())
    await a.cluster.close()
    await world.sleep(10)
    t.same([reasons, a.messages], [['lost', 'lost'], []])
  })
})

t.test('a ring without state transfer hooks also finalizes its slots', async (t) => {
  await withRings(2, {}, async (_world, clusters, rings) => {
    const reasons: string[] = []
    for (const ring of rings) ring.finalize((_own, { reason }) => reasons.push(reason))
    const moving = rings[0].owned.length
    for (const cluster of clusters) await cluster.leave()
    t.same(reasons, [...Array(moving).fill('moved'), ...Array(64).fill('shutdown')])
  })
})

t.test(
  'state transfer hooks that are registered during a handoff run after the finalize hooks',
  async (t) => {
    await withState(2, {}, async (world, [a, b]) => {
      a.ring.finalize(({ slot }) => world.sleep(600).then(() => a.memory.delete(slot)))
      a.cluster.setTraits({ weight: 0 })
      await world.until(() => b.exchange.receiver.incoming.size > 0, 2_000)
      await world.sleep(100)
      a.removeCarrier()
      a.carry()
      a.cluster.setTraits({ weight: 1 })
      await world.sleep(5_000)
      t.same([a.messages, a.intact.length + b.intact.length], [[], 64])
    })
    await withRings(2, {}, async (world, clusters, rings) => {
      const [a, b] = rings.map((ring, index) => new StatefulMember(clusters[index], ring))
      b.carry()
      a.ring.once('release', () => world.sleep(10).then(() => a.carry()))
      a.beforeRelease = (slot) => a.memory.set(slot, `state ${slot}`)
      const { owned } = a.ring
      await a.cluster.leave()
      t.same([a.messages, b.intact], [[], owned])
    })
  },
)

t.test('an overdue finalize hook that frees a kept slot is reported as a loss', async (t) => {
  await withState(2, { drainMs: 300 }, async (world, [a]) => {
    const [slot] = a.ring.owned
    a.ring.finalize((own) => {
      if (own.slot !== slot) return undefined
      a.cluster.setTraits({ weight: 1 })
      return world.sleep(1_000)
    })
    a.cluster.setTraits({ weight: 0 })
    await world.sleep(3_000)
    t.same(a.lost, [slot])
  })
  await withState(2, { drainMs: 300 }, async (world, [a]) => {
    a.ring.finalize(() => world.sleep(1_000))
    await a.cluster.leave()
    await world.sleep(1_000)
    t.same(a.lost, [], 'a slot that has moved is not affected')
  })
})

t.test('a member whose successors all have the weight 0 can still save its slots', async (t) => {
  await withState(2, { slots: 4 }, async (world, [a, b]) => {
    b.cluster.setTraits({ weight: 0 })
    await world.until(() => a.intact.length === 4, 5_000)
    const reasons: string[] = []
    a.ring.finalize((_own, { reason }) => reasons.push(reason))
    await a.cluster.leave()
    t.same([reasons, a.messages], [Array(4).fill('shutdown'), []])
  })
})

t.test('a slot that is kept after its shutdown is acquired again', async (t) => {
  await withState(2, { slots: 2 }, async (world, [a, b]) => {
    await b.ring.leave()
    const calls: string[] = []
    a.beforeAcquire = (slot) => slot === 0 && calls.push('acquire')
    a.ring.finalize(({ slot }) =>
      world.sleep(slot === 0 ? 1_000 : 3_000).then(() => slot === 0 && calls.push('finalize')),
    )
    const left = a.cluster.leave()
    await world.sleep(100)
    const ring = b.cluster.ring('jobs', { slots: 2 })
    await world.sleep(600)
    await ring.leave()
    await left
    t.same(calls, ['finalize', 'acquire', 'finalize'])
  })
})

t.test('close() during a leave ends the leave without reporting slots as left', async (t) => {
  await withState(2, {}, async (world, [a]) => {
    a.ring.finalize(forever)
    const left = a.cluster.leave()
    await world.sleep(100)
    await a.cluster.close()
    await left
    t.same(a.messages, [])
  })
})
