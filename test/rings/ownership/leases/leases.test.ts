import t from 'tap'
import { VoterConfig } from '../../../../lib/rings/ownership/voters/voter-config.js'
import { LeaseManager } from '../../../../lib/rings/ownership/leases/lease-manager.js'
import { OwnershipTermGenerator } from '../../../../lib/rings/ownership/model/term.js'
import { ClaimTable } from '../../../../lib/rings/ownership/model/claim-table.js'
import { LeaseVoter } from '../../../../lib/rings/ownership/leases/lease-voter.js'
import type { Ask, Grant, RingMessage } from '../../../../lib/rings/ownership/model/messages.js'
import { deaf, enrolled, ONE_VOTER, rollOf, withOneVoter, type Host } from '../helpers.js'

t.test('a handoff proceeds only after the voters have granted its term', async (t) => {
  const held = new Map([[1, { slot: 1, term: 5n }]])
  const clock = new OwnershipTermGenerator('a', () => 1_000, 0)
  const options = ONE_VOTER
  const of = { id: 'a', claims: new ClaimTable(4), options, host: deaf, clock }
  const voterConfig = new VoterConfig(of)
  const leases = new LeaseManager({ runId: 'a/1', options, voterConfig, clock, held })
  t.equal(leases.grantOf(0, 1, 7n), 'none')
  leases.pledge([1], 7n)
  const [{ ask }] = leases.dueRequests(0)
  t.equal(leases.grantOf(0, 1, 7n), 'asked')
  leases.granted(1, 'v', { kind: 'grant', round: ask.round, slots: [1], seen: 0n })
  t.equal(leases.grantOf(1, 1, 7n), 'granted')
  t.equal(leases.grantOf(1_001, 1, 7n), 'asked', 'the wait for the grant is limited')
})

t.test('an owner that new voters deny immediately requests a higher term', async (t) => {
  const held = new Map([[1, { slot: 1, term: 5n }]])
  const clock = new OwnershipTermGenerator('a', () => 1_000, 0)
  const options = { ...ONE_VOTER, voters: ['v', 'w', 'x'] }
  const of = { id: 'a', claims: new ClaimTable(4), options, host: deaf, clock }
  const leases = new LeaseManager({
    runId: 'a/1',
    options,
    voterConfig: new VoterConfig(of),
    clock,
    held,
  })
  leases.inherit([1], 5n, 'b/1', 1_000)
  /**
   * Delivers each voter's response. If a voter's entry is `true`, the voter grants every slot. If
   * the entry is a term, the voter denies all requests up to that term. Voters without an entry do
   * not respond.
   */
  const poll = (now: number, answers: Record<string, true | bigint>): bigint => {
    let asked = 0n
    for (const { voter, ask } of leases.dueRequests(now)) {
      asked = ask.wants[0].term
      const answer = answers[voter]
      if (answer === undefined) continue
      const [slots, seen] = answer === true ? [[1], 0n] : [[], answer]
      leases.granted(now, voter, { kind: 'grant', round: ask.round, slots, seen })
      leases.outbid(voter, seen)
    }
    leases.raiseRefusedTerms(now)
    return asked
  }
  t.equal(poll(0, { v: 9n }), 5n)
  t.equal(poll(200, { v: 9n, w: 9n }), 5n, 'a denial by one voter does not raise the term')
  const high = clock.mint()
  const asked = poll(200, { v: true, w: high, x: high })
  t.ok(asked > 9n, 'denials by two of three voters raise the term')
  t.ok(asked < high)
  const next = poll(200, { v: true, w: true })
  t.ok(next > high, 'the term is raised again if it is still too low')
  t.same(leases.takeGrantedRaises(200), new Map([[next, [1]]]))
  t.equal(leases.until(1), 1_200, 'the lease was never interrupted')
})

/**
 * Creates the voter `v` with the given voter list. Requests are made 2 s after startup, when the
 * voter is already allowed to grant leases.
 */
function voting(voters: readonly string[]) {
  const sent: (readonly [how: string, message: RingMessage])[] = []
  const disk = { hasPendingWrite: false }
  const host = {
    ...deaf,
    send: (_to: string, message: RingMessage) => void sent.push(['at once', message]),
    sendAfterPersist: (_to: string, message: RingMessage) =>
      void sent.push(['once written', message]),
    persist: () => (disk.hasPendingWrite = true),
    hasPendingWrite: () => disk.hasPendingWrite,
  }
  const clock = new OwnershipTermGenerator('v', () => 1_000, 0)
  const parts = {
    id: 'v',
    claims: new ClaimTable(4),
    options: { ...ONE_VOTER, voters },
    host,
    clock,
  }
  const voterConfig = new VoterConfig(parts)
  const voter = new LeaseVoter({ ...parts, voterConfig }, 0)
  /**
   * Requests a slot as member `a`. Returns the response, including whether the voter waited for a
   * disk write before sending it.
   */
  const ask = (more: Partial<Ask> = {}, now = 2_000): (typeof sent)[number] | undefined => {
    const wants = [{ term: 5n, slots: [1] }]
    const own = { kind: 'ask', round: 1, asker: 'a/1', giver: '', wants } as const
    voter.answer(now, 'a', { ...own, voters: voterConfig.hash, ...more })
    return sent.pop()
  }
  return { ask, disk, voterConfig }
}

t.test(
  'a voter persists a new term before granting it, and renews a lease immediately',
  async (t) => {
    const { ask, disk } = voting(['v'])
    const grant = { kind: 'grant', slots: [1] }
    t.match(ask(), ['once written', grant])
    t.match(ask(), ['once written', grant], 'a new grant waits for the disk')
    disk.hasPendingWrite = false
    t.match(ask(), ['at once', grant])
    t.match(ask({ wants: [{ term: 2n ** 50n, slots: [2] }] }), ['once written', { slots: [2] }])
    t.match(ask(), ['at once', grant], 'a renewal does not wait for other writes')
  },
)

t.test('a voter offers a bulk renewal only when all terms have been persisted', async (t) => {
  const { ask, disk } = voting(['v'])
  const digestOf = (more: Partial<Ask> = {}): bigint | undefined => (ask(more)![1] as Grant).digest
  t.equal(digestOf(), undefined)
  disk.hasPendingWrite = false
  const first = digestOf()
  t.type(first, 'bigint')
  t.equal(digestOf({ wants: [{ term: 2n ** 50n, slots: [2] }] }), undefined)
  t.equal(digestOf(), undefined, 'a renewal of the old term reveals no digest during the write')
  disk.hasPendingWrite = false
  t.notOk([undefined, first].includes(digestOf()), 'the digest now includes the new lease')
})

t.test('a voter renews leases in bulk only if the digest matches', async (t) => {
  for (const [offset, isRenewed] of [
    [0n, true],
    [1n, false],
  ] as const) {
    const { ask, disk } = voting(['v'])
    ask()
    disk.hasPendingWrite = false
    const { digest } = ask()![1] as Grant
    const expiry = 2_000 + ONE_VOTER.takeAfterMs
    t.match(ask({ wants: [], renews: digest! + offset }, expiry - 1)![1], { digest })
    const rival = { asker: 'b/1', wants: [{ term: 6n, slots: [1] }] }
    t.same((ask(rival, expiry)![1] as Grant).slots, isRenewed ? [] : [1])
    t.same((ask(rival, expiry + ONE_VOTER.takeAfterMs)![1] as Grant).slots, [1])
    t.equal(
      (ask({ wants: [], renews: digest }, 9_000)![1] as Grant).digest,
      undefined,
      'a replaced lease is not renewed',
    )
  }
})

t.test('a voter grants nothing to a member with a different voter configuration', async (t) => {
  const { ask } = voting(['v'])
  t.match(ask({ voters: 7 }), ['once written', { kind: 'voters', ids: ['v'], asks: true }])
})

t.test('a member that becomes a voter again does not renew its earlier grants', async (t) => {
  const { ask, voterConfig } = voting(['v', 'w', 'x'])
  t.match(ask(), [/./, { slots: [1] }])
  const news = { kind: 'voters', asks: false, seen: 5n, isPersisted: true } as const
  voterConfig.receive(2_000, 'w', { ...news, epoch: 2, ids: ['w', 'x', 'y'], next: [] })
  voterConfig.receive(2_000, 'w', { ...news, epoch: 4, ids: ['v', 'w', 'x'], next: [] })
  const renewal = ask()?.[1] as Grant
  t.same(
    renewal.slots,
    [],
    'the earlier grant is not renewed, because the slot may have moved since',
  )
  const wants = [{ term: 2n ** 50n, slots: [1] }]
  t.match(
    ask({ wants }, 4_000),
    [/./, { slots: [1] }],
    'the slot is granted later under a higher term',
  )
})

t.test('an owner that has stalled releases its slots with the reason "stalled"', async (t) => {
  const reasons: string[] = []
  const asked: RingMessage[] = []
  const host: Host = {
    ...deaf,
    send: (_to, message) => void asked.push(message),
    released: (_slots, reason) => void reasons.push(reason),
  }
  const machine = withOneVoter(host, rollOf([enrolled('a')]))
  machine.membersChanged(0)
  machine.tick(20)
  const { round, wants } = asked.find(({ kind }) => kind === 'ask') as Ask
  const { slots } = wants[0]
  machine.receive(30, 'v', { kind: 'grant', round, slots, seen: 0n })
  t.equal(machine.heldSlots.size, 16)
  machine.tick(5_000)
  t.same(reasons, ['stalled'])
})

/** Creates member `a`, which has requested all slots. Its voter responds when `grant` is called. */
function requesting(earlier: RingMessage) {
  const sent: RingMessage[] = []
  const host: Host = { ...deaf, send: (_to, message) => void sent.push(message) }
  const protocol = withOneVoter(host, rollOf([enrolled('a'), enrolled('b', { state: 'faulty' })]))
  protocol.receive(0, 'v', earlier)
  protocol.membersChanged(0)
  protocol.tick(20)
  const grant = (): void => {
    for (const { round, wants } of sent.splice(0).filter((message) => message.kind === 'ask')) {
      const slots = wants.flatMap((want) => want.slots)
      protocol.receive(30, 'v', { kind: 'grant', round, slots, seen: 0n })
    }
  }
  return { protocol, grant }
}

t.test('a member that is shutting down declines the lease of a released slot', async (t) => {
  const claims = [{ slots: [1, 2], holder: 'b', term: 5n }]
  const [running, stopping] = [0, 1].map(() => requesting({ kind: 'claims', claims }))
  stopping.protocol.prepareShutdown([])
  for (const { grant } of [running, stopping]) grant()
  t.equal(running.protocol.heldSlots.size, 16)
  t.same([...stopping.protocol.heldSlots.keys()], [1, 2], 'it still takes over from a failed owner')
})
