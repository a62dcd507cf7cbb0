import { OwnershipProtocolRunner } from '../../../lib/cluster/index.js'
import { PingInitiator } from '../../../lib/membership/conversations/ping.js'
import { SyncInitiator, SyncResponder } from '../../../lib/membership/conversations/sync.js'
import { OwnershipProtocol } from '../../../lib/rings/ownership/ownership-protocol.js'
import { QuorumMemberSet } from '../../../lib/rings/ownership/quorum-member-set.js'
import { VoterConfig } from '../../../lib/rings/ownership/voters/voter-config.js'
import type { Plan } from '../../../sim/plans/plan.js'
import { DEFAULT_RING } from '../../../sim/plans/ring-plan.js'
import { replace, type Plant } from './plant.js'
import { AVAILABLE, CALM, MAJORITY } from './ring-plans.js'

// Injected bugs in the I/O layer, which handles connections and timers for the membership and
// ownership protocols. This layer is the same in production and in the simulator.

/**
 * A plan that splits the cluster in half. The partition lasts so long that only a full sync can
 * reunite the halves.
 */
const SPLIT: Partial<Plan> = {
  seeds: false,
  faults: [
    {
      kind: 'partition',
      atMs: 1_000,
      forMs: 40_000,
      groups: [
        [0, 1, 2, 3],
        [4, 5, 6, 7],
      ],
    },
  ],
}

export const DRIVER_PLANTS: readonly Plant[] = [
  {
    name: 'any-end-is-an-answer',
    says: 'a TCP ping is treated as acknowledged even if it failed',
    finds: ['L1', 'L3', 'L4'],
    where: { faults: [{ kind: 'crash', atMs: 5_000, nodes: [3] }] },
    plant: () => {
      return replace(PingInitiator, 'failed', () => {
        return function (now) {
          this.isDone = true
          this['node'].streamAck(now, this['ping'].sequence)
        }
      })
    },
  },
  {
    name: 'trusts-addresses',
    says: 'a member syncs with any process that answers at the address of a dead member',
    finds: ['S27'],
    where: { prelude: { restarts: 0, replacements: 2, leaves: 0, reuses: 2 } },
    plant: () => replace(SyncInitiator, 'isStranger', () => () => false),
  },
  {
    name: 'counts-the-dead',
    says: 'members that died long ago are treated as if they were cut off by a network partition',
    finds: ['L15'],
    where: {
      nodes: 2,
      faults: [],
      ring: { ...DEFAULT_RING, slots: 16 },
      prelude: { restarts: 0, replacements: 3, leaves: 0, reuses: 0 },
    },
    plant: () => replace(QuorumMemberSet, 'prune', () => () => false),
  },
  {
    name: 'repair-never-ends',
    says: 'a state sync is never marked as finished if its connection fails',
    finds: ['L4'],
    where: SPLIT,
    plant: () => replace(SyncInitiator, 'failed', () => () => {}),
  },
  {
    name: 'never-lets-in',
    says: 'a member closes the connection instead of responding to a sync request',
    finds: ['L4', 'L5'],
    where: { start: 'empty', faults: [{ kind: 'join', atMs: 1_000, nodes: [1, 2, 3] }] },
    plant: () => {
      return replace(SyncResponder, 'receive', () => {
        return function (_now, _message, line) {
          line.close()
        }
      })
    },
  },
  {
    name: 'votes-for-itself',
    says: 'a member considers itself the only voter',
    finds: ['R8'],
    where: MAJORITY,
    plant: () => {
      return replace(VoterConfig, 'votersOf', () => {
        return function () {
          return [[this['deps'].id]]
        }
      })
    },
  },
  {
    name: 'ready-before-it-is-ready',
    says: 'slots are handed off without waiting for their in-flight work to finish',
    finds: ['R12'],
    where: CALM,
    plant: () => {
      return replace(OwnershipProtocol, 'drain', (drain) => {
        return function (now, from, move) {
          drain.call(this, now, from, move)
          const { held, outgoing, sender, work } = this['components']
          const { slots } = outgoing.get(move) as { readonly slots: readonly number[] }
          work.released(
            slots.map((slot) => ({ slot, term: held.get(slot)!.term })),
            'leave',
            undefined,
          )
          sender.drained(now, move, slots)
        }
      })
    },
  },
  {
    name: 'datagrams-alone',
    says: 'ring messages never fall back to TCP when UDP is blocked',
    finds: ['R18'],
    where: { ...AVAILABLE, faults: [{ kind: 'cut', atMs: 0, from: [3], to: [0] }] },
    plant: () => {
      return replace(OwnershipProtocolRunner, 'send', (send) => {
        return function (to, message) {
          this['detours'].select = () => 'udp'
          send.call(this, to, message)
        }
      })
    },
  },
  {
    name: 'ring-timer-lost',
    says: 'the timer that drives slot ownership is never started',
    finds: ['L10'],
    where: AVAILABLE,
    plant: () => replace(OwnershipProtocolRunner, 'arm', () => () => {}),
  },
]
