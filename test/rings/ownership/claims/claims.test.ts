import t from 'tap'
import { OwnershipProtocol, type RingMessage } from '../../../../lib/rings/ownership/index.js'
import { simulate } from '../../../../sim/index.js'
import { isSoak } from '../../../support/soak.js'
import { deaf, enrolled, ONE_VOTER, rollOf, type Host } from '../helpers.js'

t.test('a member that returns from isolation takes no slots from the majority', async (t) => {
  await simulate({ nodes: 6, seed: 3 }, async (world) => {
    const clusters = await world.joinAll()
    const rings = clusters.map((one) => one.ring('jobs', { slots: 64 }))
    await Promise.all(rings.map((ring) => ring.settled()))
    const heal = world.partition([[0], [1, 2, 3, 4, 5]])
    await world.sleep(30_000)
    t.equal(rings[0].owned.length, 64, 'the isolated member owned all slots')
    const before = rings.slice(1).map((ring) => ring.owned)
    const running = rings.slice(1).map((ring) => {
      const slots = new Set<number>()
      ring.each(async ({ slot, signal }) => {
        slots.add(slot)
        await new Promise((resolve) => signal.addEventListener('abort', resolve))
        slots.delete(slot)
      })
      return slots
    })
    const changed = new Map<number, string | undefined>()
    for (const ring of rings.slice(1)) {
      ring.on('invalidate', ({ slots, from }) => {
        for (const slot of slots) changed.set(slot, from)
      })
    }
    heal()
    await world.until(() => clusters.every((one) => one.members.length === 6), 30_000)
    await world.sleep(500)
    await world.until(() => rings[0].owned.length < 16, 30_000)
    await world.sleep(5_000)
    const after = rings.slice(1).map((ring) => ring.owned)
    const due = before.flatMap((slots, i) => slots.filter((slot) => !after[i].includes(slot)))
    t.ok(due.length <= 16, `${due.length} slots of 64 have moved`)
    t.same(
      running.map((slots) => [...slots].sort((a, b) => a - b)),
      after,
      'each slot has one worker',
    )
    // If members on both sides of the partition hand the same slot to its next owner, the event
    // names the member whose handoff arrived second.
    const fromOthers = [...changed.values()].filter((from) => from !== 'node-0')
    t.ok(fromOthers.length <= 2, `${fromOthers}`)
    t.ok(
      changed.size > 48,
      `${changed.size} slots that the isolated member had taken are invalidated`,
    )
  })
})

t.test(
  'a member that was isolated for a few seconds takes almost no slots from the majority',
  async (t) => {
    // The shortest outage ends before the isolated member declares any peer faulty. The longest
    // lasts until that member knows that it is in the minority.
    let [lost, runs] = [0, 0]
    for (const seed of isSoak ? [1, 2, 3, 4, 5] : [2]) {
      for (let cutMs = 3_600; cutMs <= 6_000; cutMs += isSoak ? 300 : 800) {
        runs++
        await simulate({ nodes: 5, seed, profile: 'local' }, async (world) => {
          const clusters = await world.joinAll()
          const rings = clusters.map((one) => one.ring('users', { slots: 64 }))
          await Promise.all(rings.map((ring) => ring.settled()))
          await world.sleep(15_000)
          const before = rings.map((ring) => new Set(ring.owned))
          for (const [i, ring] of rings.entries()) {
            ring.on('release', ({ slots, reason }) => {
              const own = slots.filter((slot) => i > 0 && before[i].has(slot))
              if (reason === 'superseded') lost += own.length
            })
          }
          const heal = world.partition([[0], [1, 2, 3, 4]])
          await world.sleep(cutMs)
          heal()
          await world.sleep(10_000)
        })
      }
    }
    // Slots are lost only if the link recovers just after the first peer is declared faulty. On
    // average, an outage therefore loses fewer than one of the 64 slots.
    t.ok(lost < runs, `${lost} slots in ${runs} runs`)
  },
)

t.test(
  'a member that restarts without seeds takes no slots from a member that kept running',
  async (t) => {
    await simulate({ nodes: 2, seed: 1 }, async (world) => {
      const join = async (index: number, seeds: readonly string[] = []) => {
        const cluster = await world.join(index, { seeds })
        const ring = cluster.ring('users', { slots: 64 })
        await ring.settled()
        return { cluster, ring }
      }
      const first = await join(0)
      const second = await join(1, [first.cluster.self.endpoint])
      await world.until(() => second.ring.owned.length > 16, 30_000)
      await first.cluster.leave()
      t.equal(second.ring.owned.length, 64)
      const reasons: string[] = []
      second.ring.on('release', ({ reason }) => void reasons.push(reason))
      await world.sleep(2_000)
      const again = await join(0)
      await world.until(() => second.cluster.members.length === 2, 30_000)
      await world.sleep(10_000)
      t.ok(again.ring.owned.length > 16, 'the restarted member gets its share')
      t.same(
        new Set(reasons),
        new Set(['moved']),
        'slots move by planned handoffs, with their state',
      )
    })
  },
)

t.test('a ring bootstraps without a live member that is silent to the majority', async (t) => {
  const ids = ['a', 'b', 'c', 'd', 'e']
  const begin = (
    silentTo: readonly string[],
  ): { readonly without: string[]; readonly atMs: number } => {
    const without: string[] = []
    const inbox: { readonly to: string; readonly from: string; readonly message: RingMessage }[] =
      []
    const machines = new Map<string, OwnershipProtocol>()
    let drawn = 0
    for (const id of ids) {
      const host: Host = {
        ...deaf,
        send: (to, message) => void inbox.push({ to, from: id, message }),
        bootstrappedWithout: (some) => void without.push(...some),
        random: () => drawn++,
      }
      const options = { ...ONE_VOTER, intervalMs: 100, mode: 'available', voters: [] } as const
      const view = rollOf(ids.map((one) => enrolled(one)))
      machines.set(
        id,
        new OwnershipProtocol({
          host,
          work: host,
          view,
          id,
          incarnation: 1,
          slots: 16,
          options,
          now: 0,
        }),
      )
    }
    const isHeard = (from: string, to: string): boolean => from !== 'e' || !silentTo.includes(to)
    const first = machines.get('a') as OwnershipProtocol
    let now = 0
    for (; now < 30_000 && !first.hasSyncedClaims; now += 100) {
      for (const machine of machines.values()) machine.tick(now)
      for (const { to, from, message } of inbox.splice(0)) {
        if (isHeard(from, to) && isHeard(to, from)) machines.get(to)?.receive(now, from, message)
      }
    }
    return { without, atMs: first.hasSyncedClaims ? now : Infinity }
  }
  t.ok(begin([]).atMs < 2_000)
  const alone = begin(['a', 'b', 'c', 'd'])
  t.same(alone.without, ['e'])
  t.ok(alone.atMs > 10_000 && alone.atMs < 15_000, `${alone.atMs} ms`)
  t.same(
    begin(['a', 'b']),
    { without: [], atMs: Infinity },
    'the ring waits for a member that the others can reach, because it may own slots',
  )
})

t.test('a new member favours the lowest id only while no new claims arrive', async (t) => {
  let receivers: string[] = []
  const host: Host = {
    ...deaf,
    wallMs: () => 1_800_000_000_000,
    send: (to, { kind }) => void (kind === 'digest' && receivers.push(to)),
  }
  const view = rollOf(['a', 'b', 'c'].map((id) => enrolled(id)))
  const options = { ...ONE_VOTER, mode: 'available', voters: [] } as const
  const own = { id: 'c', incarnation: 1, slots: 16, options, now: 0 }
  const machine = new OwnershipProtocol({ host, work: host, view, ...own })
  let now = 0
  /** The random choice of this host is always "b". */
  const receiversOfSixRounds = (receivesClaims: boolean): string => {
    receivers = []
    for (let round = 0; round < 6; round++) {
      const claims = [{ holder: 'b', term: BigInt(now + 1), slots: [0] }]
      if (receivesClaims) machine.receive(now, 'b', { kind: 'claims', claims })
      machine.tick((now += options.intervalMs))
    }
    return receivers.join('')
  }
  t.equal(receiversOfSixRounds(false), 'ababab')
  t.equal(receiversOfSixRounds(true), 'bbbbbb')
  t.equal(receiversOfSixRounds(false), 'bbabab', 'the lowest id can bootstrap the ring again')
})

t.test('a new member waits for the participants that its synced peer knows', async (t) => {
  const syncsAt = (peerKnows: readonly string[], isAllOwned = false): number => {
    const options = { ...ONE_VOTER, mode: 'available', voters: [] } as const
    const queue: [OwnershipProtocol, string, RingMessage][] = []
    const create = (id: string, ids: readonly string[], peer: () => OwnershipProtocol) => {
      const send = (_to: string, message: RingMessage) => void queue.push([peer(), id, message])
      const host: Host = { ...deaf, send }
      const view = rollOf(ids.map((one) => enrolled(one)))
      const own = { id, incarnation: 1, slots: 16, options, now: 0 }
      return { view, machine: new OwnershipProtocol({ host, work: host, view, ...own }) }
    }
    const a = create('a', ['a'], () => b)
    const b: OwnershipProtocol = create('b', ['a', 'b'], () => a.machine).machine
    a.machine.membersChanged(0)
    if (!isAllOwned) {
      a.machine.heldSlots.delete(0)
      a.machine.claims.merge(0, undefined, a.machine.claims.term(0) + 1n)
    }
    for (const _ of a.view.change(peerKnows.map((one) => enrolled(one))));
    let now = 0
    for (; !b.hasSyncedClaims; now += 10) {
      b.tick(now)
      for (const [to, from, message] of queue) to.receive(now, from, message)
      queue.length = 0
    }
    return now
  }
  t.ok(syncsAt(['a', 'b']) <= 20, 'equal lists need no wait')
  t.ok(syncsAt(['a', 'b', 'c'], true) <= 20, 'a ring in which every slot is owned needs no wait')
  const ms = syncsAt(['a', 'b', 'c'])
  t.ok(ms > 100 && ms <= 120, `the wait for a missing member ends after ${ms} ms`)
})

t.test(
  'an observer polls more often while slots are moving, and never confirms claims',
  async (t) => {
    let digests: Extract<RingMessage, { kind: 'digest' }>[] = []
    const host: Host = {
      ...deaf,
      wallMs: () => 1_800_000_000_000,
      send: (_to, message) => void (message.kind === 'digest' && digests.push(message)),
    }
    const view = rollOf([enrolled('a', { part: 'out' }), enrolled('b')])
    const options = { ...ONE_VOTER, mode: 'available', voters: [], isObserver: true } as const
    const own = { id: 'a', incarnation: 1, slots: 16, options, now: 0 }
    const machine = new OwnershipProtocol({ host, work: host, view, ...own })
    let now = 0
    const pollsIn = (intervals: number): number => {
      digests = []
      for (let i = 0; i < intervals; i++) machine.tick((now += options.intervalMs))
      t.notOk(digests.some(({ informed }) => informed))
      return digests.length
    }
    pollsIn(1)
    machine.receive(now, 'b', { ...digests[0], informed: true, asks: false })
    t.same([pollsIn(7), pollsIn(100)], [3, 20])
    const slots = Array.from({ length: 16 }, (_, slot) => slot)
    machine.receive(now, 'b', { kind: 'claims', claims: [{ holder: 'b', term: 5n, slots }] })
    t.same([pollsIn(63), pollsIn(100)], [6, 2])
    machine.membersChanged(now)
    t.equal(pollsIn(2), 2)
  },
)

t.test('a leaving member still learns of competing claims on its slots', async (t) => {
  const receivers = new Set<string>()
  const host: Host = {
    ...deaf,
    send: (to, { kind }) => void (kind === 'claims' && receivers.add(to)),
  }
  const view = rollOf([enrolled('a'), enrolled('b', { part: 'leaving' })])
  const options = { ...ONE_VOTER, mode: 'available', voters: [] } as const
  const own = { id: 'a', incarnation: 1, slots: 16, options, now: 0 }
  const machine = new OwnershipProtocol({ host, work: host, view, ...own })
  machine.membersChanged(0)
  t.equal(machine.heldSlots.size, 0, 'the leaving member may own slots')
  const parts = machine.claims.digest()
  machine.receive(0, 'b', { kind: 'digest', informed: false, asks: false, parts, voters: 0 })
  for (let now = 10; now < 1_000; now += 10) machine.tick(now)
  t.same([machine.heldSlots.size, [...receivers]], [16, ['b']])
})
