import t from 'tap'
import { ClaimTable } from '../../../../lib/rings/ownership/model/claim-table.js'
import {
  isValidMessage,
  hashOfVoters,
  OwnershipProtocol,
  type RingMessage,
} from '../../../../lib/rings/ownership/index.js'
import type { LeaseManager } from '../../../../lib/rings/ownership/leases/lease-manager.js'
import { PlacementReconciler } from '../../../../lib/rings/ownership/takeover/placement-reconciler.js'
import { TakeoverPolicy } from '../../../../lib/rings/ownership/takeover/takeover-policy.js'
import { deaf, enrolled, ONE_VOTER, rollOf, type Host } from '../helpers.js'

// A message that no correct member would send must not change any state or close the ring.

t.test('a message that lists a slot twice is rejected', async (t) => {
  const claim = { holder: 'b', term: 5n, slots: [1, 1] }
  const move = { move: 1, slots: [1, 1] }
  const odd: RingMessage[] = [
    { kind: 'claims', claims: [claim] },
    { kind: 'ask', round: 1, wants: [claim], asker: 'b/1', giver: '', voters: 0 },
    { kind: 'flip', prepared: 1, ...move, term: 5n, remainingMs: 1, giver: 'b/1' },
    { kind: 'prepare', ...move },
    { kind: 'grant', round: 1, slots: [1, 1], seen: 0n },
  ]
  const voters = { kind: 'voters', asks: false, seen: 0n, isPersisted: true } as const
  odd.push(
    { ...voters, epoch: 2, ids: [], next: [] },
    { ...voters, epoch: 2, ids: ['a', 'a'], next: [] },
    { ...voters, epoch: 2, ids: ['a'], next: ['b'] },
    { ...voters, epoch: 1, ids: ['a'], next: [] },
  )
  for (const message of odd) t.notOk(isValidMessage(message, 16), message.kind)
  t.ok(isValidMessage({ ...voters, epoch: 1, ids: ['a'], next: ['b'] }, 16))
})

t.test(
  'claims are rejected once there are more holders than a ring can have members',
  async (t) => {
    const claims = new ClaimTable(65_536)
    let refused = 0
    for (let slot = 0; slot < 65_536; slot++) {
      if (!claims.merge(slot, `member-${slot}`, 1n)) refused++
    }
    t.ok(refused > 0 && refused < 4, `${refused} claims are rejected`)
    t.ok(claims.merge(5, 'member-6', 2n), 'known holders can still claim slots')
  },
)

t.test('a lease is requested again if the slot was claimed in the meantime', async (t) => {
  const sent: RingMessage[] = []
  const acquired: number[] = []
  const host: Host = {
    ...deaf,
    wallMs: () => 1_800_000_000_000,
    send: (_to, message) => void sent.push(message),
    acquired: (slots) => void acquired.push(...slots),
  }
  const view = rollOf([enrolled('a'), enrolled('v')], ['v'])
  const own = { id: 'a', incarnation: 1, slots: 16, options: ONE_VOTER }
  const machine = new OwnershipProtocol({ host, work: host, view, ...own, now: 0 })
  machine.membersChanged(0)
  const voters = hashOfVoters({ epoch: 0, ids: ['v'], next: [] })
  const digest = { kind: 'digest', informed: true, asks: false, parts: [0], voters } as const
  for (let now = 10; !machine.hasSyncedClaims; now += 10) {
    machine.tick(now)
    machine.receive(now, 'v', { ...digest, parts: Array.from({ length: 64 }, () => 0) })
  }
  const asked = (): Extract<RingMessage, { kind: 'ask' }> => {
    return sent.findLast((message) => message.kind === 'ask')!
  }
  machine.tick(400)
  // This tick comes after a stall, so the member pauses its takeovers for a while.
  machine.tick(3_000)
  const { round, wants } = asked()
  const [{ term, slots }] = wants
  const [slot] = slots
  const above = term + (5n << 20n)
  machine.receive(3_005, 'v', {
    kind: 'claims',
    claims: [{ holder: undefined, term: above, slots: [slot] }],
  })
  machine.receive(3_010, 'v', { kind: 'grant', round, slots: [slot], seen: 0n })
  t.same(acquired, [])
  machine.tick(3_020)
  t.ok(asked().wants.some((want) => want.term > above && want.slots.includes(slot)))
})

t.test("a lease is dropped if the slot's owner turns out to be alive", async (t) => {
  const claims = new ClaimTable(16)
  claims.merge(3, 'b', 9n)
  const takeoverPolicy = new TakeoverPolicy('a', claims, rollOf([enrolled('a'), enrolled('b')]))
  const reconciler = new PlacementReconciler({
    claims,
    takeoverPolicy,
  } as unknown as ConstructorParameters<typeof PlacementReconciler>[0])
  const dropped: number[] = []
  const leases = { drop: (slot: number) => void dropped.push(slot) }
  reconciler.win(1_000, [3], 10n, leases as unknown as LeaseManager)
  t.same(dropped, [3])
})

t.test('a slot that was claimed in the meantime is requested under a higher term', async (t) => {
  const claims = new ClaimTable(16)
  const view = rollOf([enrolled('a'), enrolled('b', { state: 'faulty' })])
  const takeoverPolicy = new TakeoverPolicy('a', claims, view)
  claims.merge(3, 'b', 9n)
  t.equal(takeoverPolicy.onWin(1_000, 3, 5n), 'outbid')
  t.equal(takeoverPolicy.onWin(1_000, 3, 10n), 'take')
  const alive = new TakeoverPolicy('a', claims, rollOf([enrolled('a'), enrolled('b')]))
  t.equal(alive.onWin(1_000, 3, 10n), 'drop', 'the lease is dropped if the owner is alive')
})

t.test('a member revokes its stale claim without beating a newer takeover', async (t) => {
  const view = rollOf([enrolled('a', { weight: 0 }), enrolled('b')])
  const host: Host = { ...deaf, wallMs: () => 1_800_000_000_000 }
  const options = { ...ONE_VOTER, mode: 'available', voters: [] } as const
  const own = { id: 'a', incarnation: 1, slots: 16, options, now: 0 }
  const protocol = new OwnershipProtocol({ host, work: host, view, ...own })
  const receive = (now, holder, term) => {
    protocol.receive(now, 'b', { kind: 'claims', claims: [{ holder, term, slots: [1] }] })
  }
  receive(0, 'a', 2n << 20n)
  const parts = protocol.claims.digest()
  protocol.receive(0, 'b', { kind: 'digest', informed: true, asks: false, parts, voters: 0 })
  for (let now = 0; now < 10_000; now += 10) protocol.tick(now)
  t.equal(protocol.claims.holder(1), undefined, 'the claim is revoked')
  receive(10_000, 'b', 3n << 20n)
  t.equal(protocol.claims.holder(1), 'b', 'the takeover wins')
})
