import { ClaimSync } from '../../../lib/rings/ownership/claims/claim-sync.js'
import { HandoffSender } from '../../../lib/rings/ownership/handoff/handoff-sender.js'
import { SlotHolder } from '../../../lib/rings/ownership/handoff/slot-holder.js'
import { NO_TERM } from '../../../lib/rings/ownership/index.js'
import { LeaseGrantTable } from '../../../lib/rings/ownership/leases/lease-grant-table.js'
import { LeaseQuorum } from '../../../lib/rings/ownership/leases/lease-quorum.js'
import { ClaimTable } from '../../../lib/rings/ownership/model/claim-table.js'
import { OwnershipTermGenerator } from '../../../lib/rings/ownership/model/term.js'
import { OwnershipProtocol } from '../../../lib/rings/ownership/ownership-protocol.js'
import { RingMembers } from '../../../lib/rings/ownership/ring-members.js'
import { PlacementReconciler } from '../../../lib/rings/ownership/takeover/placement-reconciler.js'
import { VoterConfig } from '../../../lib/rings/ownership/voters/voter-config.js'
import { DEFAULT_RING } from '../../../sim/plans/ring-plan.js'
import { overwrite, replace, type Plant } from './plant.js'
import {
  AVAILABLE,
  BALANCED,
  CALM,
  PLANNED_CHANGES,
  MAJORITY,
  NEW_VOTERS,
  OLD_VOTERS,
  SILENT_VOTERS,
} from './ring-plans.js'

// Injected bugs in the ownership protocol, which decides which member may act as the owner of each
// slot.

export const RING_PLANTS: readonly Plant[] = [
  {
    name: 'votes-for-all',
    says: 'a voter grants a lease to every member that requests one, regardless of its earlier grants',
    finds: ['R8'],
    where: SILENT_VOTERS,
    plant: () => replace(LeaseGrantTable, 'canReplace', () => () => true),
  },
  {
    name: 'new-voters-alone',
    says: 'during a change of voters, a quorum of the new voters is accepted without a quorum of the old voters',
    finds: ['R8'],
    where: NEW_VOTERS,
    plant: () => {
      return replace(VoterConfig, 'votersOf', (votersOf) => {
        return function (slot) {
          return votersOf.call(this, slot).slice(-1)
        }
      })
    },
  },
  {
    name: 'voters-that-forget-terms',
    says: 'after a restart, a voter accepts ownership terms that are lower than those it has already accepted',
    finds: ['R7'],
    where: OLD_VOTERS,
    plant: () => replace(VoterConfig, 'prepare', () => () => true),
  },
  {
    name: 'rights-without-end',
    says: 'a lease never expires, even if it is not renewed',
    finds: ['R8'],
    where: MAJORITY,
    plant: () => {
      return replace(LeaseQuorum, 'until', (until) => {
        return function (slot) {
          return until.call(this, slot) + Infinity
        }
      })
    },
  },
  {
    name: 'counted-from-the-answer',
    says: 'the lease period starts when the grant arrives instead of when the request was sent',
    finds: ['R8'],
    where: {
      durationMs: 45_000,
      ring: {
        ...DEFAULT_RING,
        mode: 'majority',
        slots: 16,
        stopAfterMs: 4_000,
        takeAfterMs: 5_000,
      },
      faults: [
        { kind: 'delay', atMs: 8_000, from: [1, 2, 3, 4, 5, 6, 7], to: [0], with: { ms: 3_000 } },
        { kind: 'isolate', atMs: 14_000, forMs: 25_000, nodes: [0] },
      ],
    },
    plant: () => {
      return replace(LeaseQuorum, 'granted', (granted) => {
        return function (now, voter, grant, ownsAll) {
          const asked = this['rounds'].get(grant.round)
          if (asked !== undefined) this['rounds'].set(grant.round, { ...asked, sentAt: now })
          return granted.call(this, now, voter, grant, ownsAll)
        }
      })
    },
  },
  {
    name: 'voter-forgets',
    says: 'a restarted voter grants leases immediately, without waiting for its earlier grants to expire',
    finds: ['R8'],
    where: {
      durationMs: 60_000,
      ring: {
        ...DEFAULT_RING,
        mode: 'majority',
        slots: 16,
        stopAfterMs: 8_000,
        takeAfterMs: 10_000,
      },
      faults: [
        { kind: 'isolate', atMs: 20_000, forMs: 30_000, nodes: [0] },
        { kind: 'restart', atMs: 20_100, forMs: 300, nodes: [1, 2, 3, 4, 5] },
      ],
    },
    plant: () => {
      return replace(LeaseGrantTable, 'answer', (answer) => {
        return function (now, question) {
          overwrite(this['options'], { opensAt: -Infinity })
          return answer.call(this, now, question)
        }
      })
    },
  },
  {
    name: 'takes-before-it-is-given',
    says: 'a member acquires slots as soon as a handoff is announced, before their owner has released them',
    finds: ['R12'],
    where: CALM,
    plant: () => {
      return replace(OwnershipProtocol, 'receive', (receive) => {
        return function (now, from, message) {
          if (message.kind === 'prepare') {
            const { reconciler, clock } = this['components']
            reconciler.acquire(now, message.slots, clock.mint(), from, 'moved')
          }
          return receive.call(this, now, from, message)
        }
      })
    },
  },
  {
    name: 'keeps-what-it-gives',
    says: 'a member keeps acting as the owner of slots that it has handed off',
    finds: ['R12'],
    where: CALM,
    plant: () => {
      return replace(HandoffSender, 'flip', (flip) => {
        return function (now, handoff, slots) {
          const { held, work } = this['deps']
          const before = slots.map((slot) => [slot, held.get(slot)!] as const)
          work.released = () => {}
          flip.call(this, now, handoff, slots)
          for (const [slot, holding] of before) (held as Map<number, unknown>).set(slot, holding)
        }
      })
    },
  },
  {
    name: 'lets-go-at-once',
    says: 'a member releases a slot without waiting until the next owner is ready',
    finds: ['R12'],
    where: CALM,
    plant: () => {
      return replace(PlacementReconciler, 'act', (act) => {
        return function (now, found) {
          const { id, held, view, slotHolder, claimSync, clock } = this['deps']
          const slots = [...held.keys()].filter((slot: number) => view.target(slot) !== id)
          slotHolder.release(slots, 'leave', undefined)
          claimSync.claim(slots, undefined, clock.mint())
          act.call(this, now, found)
        }
      })
    },
  },
  {
    name: 'terms-by-the-clock',
    says: 'ownership terms are derived from the wall clock alone',
    finds: ['R7', 'R8', 'L10'],
    where: {
      ...AVAILABLE,
      faults: [
        { kind: 'step', atMs: 1_000, nodes: [0, 4, 5], with: { seconds: -60 } },
        ...PLANNED_CHANGES,
      ],
    },
    plant: () => {
      return replace(OwnershipTermGenerator, 'mint', () => {
        return function () {
          return (BigInt(Math.floor(this['wallMs']())) << 20n) | this['mark']
        }
      })
    },
  },
  {
    name: 'terms-days-ahead',
    says: 'members accept ownership terms derived from a wall clock that is days ahead',
    finds: ['R18', 'L10'],
    where: {
      ...AVAILABLE,
      faults: [
        { kind: 'step', atMs: 1_000, nodes: [0, 4, 5], with: { seconds: 172_800 } },
        ...PLANNED_CHANGES,
      ],
    },
    plant: () => {
      const ticks = replace(OwnershipTermGenerator, 'tick', (tick) => {
        return function (now) {
          tick.call(this, now)
          this['aheadMs'] = Math.floor(this['wallMs']()) - now
        }
      })
      const objects = replace(OwnershipTermGenerator, 'isTooHigh', () => () => false)
      return () => [ticks, objects].forEach((undo) => undo())
    },
  },
  {
    name: 'terms-count-down',
    says: 'ownership terms decrease instead of increasing, and the claim with the lower term wins a conflict',
    finds: ['R7'],
    where: CALM,
    plant: () => {
      let origin: bigint | undefined
      const mints = replace(OwnershipTermGenerator, 'mint', (mint) => {
        return function () {
          const term = mint.call(this)
          const from = (origin ??= term)
          return 2n * from - term
        }
      })
      const merges = replace(ClaimTable, 'merge', (merge) => {
        return function (slot, holder, term) {
          if (this['terms'][slot] !== NO_TERM && term < this['terms'][slot])
            this['terms'][slot] = NO_TERM
          return merge.call(this, slot, holder, term)
        }
      })
      return () => [mints, merges].forEach((undo) => undo())
    },
  },
  {
    name: 'slots-bounce',
    says: 'every second member ignores the pins',
    finds: ['R26'],
    where: BALANCED,
    plant: () => {
      const ignores = new Map<RingMembers, boolean>()
      return replace(RingMembers, 'change', (change) => {
        return function (members, pins) {
          if (!ignores.has(this)) ignores.set(this, ignores.size % 2 === 0)
          return change.call(this, members, ignores.get(this) ? undefined : pins)
        }
      })
    },
  },
  {
    name: 'any-heir',
    says: 'when a member dies, each of its slots moves to the second-ranked member in the new placement instead of the first replica',
    finds: ['R9'],
    where: AVAILABLE,
    plant: () => {
      return replace(RingMembers, 'successor', () => {
        return function (_now, slot) {
          return this['ring'].ownersOfSlot(slot, 2)[1]
        }
      })
    },
  },
  {
    name: 'gifts-are-ignored',
    says: 'a member does not acquire the slots that are handed off to it',
    finds: ['R12'],
    where: CALM,
    plant: () => {
      const ignores = replace(SlotHolder, 'acquire', (acquire) => {
        return function (slots, term, from, reason) {
          if (reason !== 'moved') acquire.call(this, slots, term, from, reason)
        }
      })
      const waits = replace(PlacementReconciler, 'acquire', (acquire) => {
        return function (now, slots, term, from, reason) {
          if (reason === 'moved' || from === this['deps'].id) return
          acquire.call(this, now, slots, term, from, reason)
        }
      })
      return () => [ignores, waits].forEach((undo) => undo())
    },
  },
  {
    name: 'opens-late',
    says: 'no member ever acquires the slots of a new ring',
    finds: ['R18'],
    where: { ...AVAILABLE, durationMs: 40_000, faults: [] },
    plant: () => {
      return replace(ClaimSync, 'tryBootstrap', () => () => false)
    },
  },
  {
    name: 'takes-from-the-living',
    says: 'a member takes over its assigned slots while their current owner is still alive',
    finds: ['R10', 'R12'],
    where: CALM,
    plant: () => replace(RingMembers, 'isGone', () => () => true),
  },
  {
    name: 'tells-nobody',
    says: 'ownership claims are not gossiped',
    finds: ['L10'],
    where: AVAILABLE,
    plant: () => {
      const silent = replace(ClaimSync, 'spread', () => () => {})
      const deaf = replace(ClaimSync, 'compare', (compare) => {
        return function (now, from, message) {
          const { hasSyncedClaims } = this
          if (!hasSyncedClaims) return compare.call(this, now, from, message)
          return false
        }
      })
      return () => {
        deaf()
        silent()
      }
    },
  },
  {
    name: 'never-yields',
    says: 'an owner keeps its slot after learning of a competing claim with a higher ownership term',
    finds: ['R13'],
    where: AVAILABLE,
    plant: () => {
      return replace(SlotHolder, 'release', (release) => {
        return function (slots, reason, to) {
          if (reason !== 'superseded') release.call(this, slots, reason, to)
        }
      })
    },
  },
]
