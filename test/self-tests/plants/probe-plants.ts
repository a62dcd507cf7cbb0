import { GossipScheduler } from '../../../lib/membership/core/gossip/gossip-scheduler.js'
import { RumourQueue } from '../../../lib/membership/core/gossip/rumour-queue.js'
import * as core from '../../../lib/membership/core/index.js'
import { PacketHandler } from '../../../lib/membership/core/packet-handler.js'
import { FailureDetector } from '../../../lib/membership/core/probing/failure-detector.js'
import { PacketSender } from '../../../lib/membership/core/probing/packet-sender.js'
import { ProbeRelay } from '../../../lib/membership/core/probing/probe-relay.js'
import { Reconnector } from '../../../lib/membership/core/sync/reconnector.js'
import { LiveMembers } from '../../../lib/membership/core/view/live-members.js'
import { replace, type Plant } from './plant.js'

// Injected bugs in probing, gossip and partition healing.

export const PROBE_PLANTS: readonly Plant[] = [
  {
    name: 'relay-is-target',
    says: 'an indirect probe can use its own target as a relay',
    finds: ['S8'],
    plant: () => {
      return replace(LiveMembers, 'sample', (sample) => {
        return function (k, rng) {
          return sample.call(this, k, rng)
        }
      })
    },
  },
  {
    name: 'ack-ends-any-probe',
    says: 'a pending probe accepts any ack, even an ack for a different probe',
    finds: ['S8'],
    // Lost pings keep probes pending, and replayed datagrams provide the acks of earlier probes.
    where: {
      faults: [
        { kind: 'loss', atMs: 1_000, forMs: 20_000, with: { rate: 0.3 } },
        { kind: 'replay', atMs: 1_000, forMs: 20_000, with: { rate: 0.5, within: 2_000 } },
      ],
    },
    plant: () => {
      return replace(FailureDetector, 'ack', () => {
        return function (now) {
          const { pending } = this
          if (pending) this['succeed'](now, false)
          return pending
        }
      })
    },
  },
  {
    name: 'nack-to-the-target',
    says: 'a relay sends its nack to the unresponsive target instead of the requester',
    finds: ['S8'],
    plant: () => {
      return replace(ProbeRelay, 'tick', (tick) => {
        return function (now) {
          for (const relayed of this['probes']!['pool']) {
            if (relayed.sequence !== 0)
              relayed.requester = this['deps'].table.endpoint(relayed.target)
          }
          tick.call(this, now)
        }
      })
    },
  },
  {
    name: 'probes-one-half',
    says: 'half of the members are never probed',
    finds: ['S9', 'L1', 'L4'],
    plant: () => {
      return replace(FailureDetector, 'nextTarget', (next) => {
        return function () {
          const member = next.call(this)
          return member % 2 === 1 ? core.NO_MEMBER : member
        }
      })
    },
  },
  {
    name: 'silent-accusation',
    says: 'pings do not notify a suspected member that it is suspected',
    finds: ['S12'],
    plant: () => replace(GossipScheduler, 'appendUpdate', () => () => {}),
  },
  {
    name: 'health-without-end',
    says: 'the local health score has no upper bound',
    finds: ['S10'],
    plant: () => {
      return replace(FailureDetector, 'adjustHealth', () => {
        return function (points) {
          this.health = Math.max(0, this.health + 3 * points)
        }
      })
    },
  },
  {
    name: 'health-never-mends',
    says: 'the local health score never recovers',
    finds: ['L9'],
    plant: () => {
      return replace(FailureDetector, 'adjustHealth', (charge) => {
        return function (points) {
          if (points > 0) charge.call(this, points)
        }
      })
    },
  },
  {
    name: 'rumours-for-ever',
    says: 'a rumour is never removed from the gossip queue',
    finds: ['L8', 'L14', 'S11'],
    plant: () => {
      return replace(RumourQueue, 'recordSend', (sent) => {
        return function (rumour) {
          // Stop counting at 60, because the rumour queue only supports send counts below 64.
          if (this.sendsOf(this.memberOf(rumour)) < 60) sent.call(this, rumour, Infinity)
        }
      })
    },
  },
  {
    name: 'too-long',
    says: 'packets are filled beyond the MTU',
    finds: ['S11', 'S17'],
    plant: () => {
      return replace(PacketSender, 'begin', () => {
        return function () {
          const { view } = this['membership']
          const { label, from } = this
          this['writer'].begin({ label, from, mtuBytes: 65_000 }, view.low, view.high)
          if (this['gossip'].rumours.size > 0) this['writer'].length = this.mtuBytes - 60
        }
      })
    },
  },
  {
    name: 'talks-to-strangers',
    says: 'a ping from an unknown sender is acknowledged five times',
    finds: ['S18'],
    // A flipped bit in the sender's id makes a datagram appear to come from an unknown member.
    where: { faults: [{ kind: 'corrupt', atMs: 1_000, with: { rate: 0.3, checksum: 'none' } }] },
    plant: () => {
      return replace(PacketSender, 'ack', (ack) => {
        return function (to, receiver, sequence) {
          const times = receiver === core.NO_MEMBER ? 5 : 1
          for (let i = 0; i < times; i++) ack.call(this, to, receiver, sequence)
        }
      })
    },
  },
  {
    name: 'never-reconnects',
    says: 'faulty members are never contacted again, so partitions do not heal',
    finds: ['L4'],
    where: {
      seeds: false,
      faults: [
        {
          kind: 'partition',
          atMs: 1_000,
          forMs: 40_000,
          groups: [
            [0, 1, 2],
            [3, 4, 5, 6, 7],
          ],
        },
      ],
    },
    plant: () =>
      replace(
        Reconnector,
        'attempt',
        () =>
          function (now) {
            const { timers, options } = this['deps']
            timers[5] = now + options.reconnectMs
          },
      ),
  },
  {
    name: 'lost-timer',
    says: 'the probe timer is lost after a stall',
    finds: ['L11', 'S9'],
    plant: () => {
      return replace(FailureDetector, 'recordLag', (late) => {
        return function () {
          late.call(this)
          this['timers'][1] = Infinity
        }
      })
    },
  },
  {
    name: 'deaf-to-clusters',
    says: 'packets from other clusters are accepted',
    finds: ['S22'],
    where: {
      clusters: 2,
      start: 'empty',
      faults: [
        { kind: 'join', atMs: 1_000, nodes: [2, 3, 4, 5, 6, 7] },
        { kind: 'takeover', atMs: 20_000, nodes: [3], with: { of: 2 } },
        { kind: 'meta', atMs: 20_100, nodes: [0, 4, 6] },
      ],
    },
    plant: () => {
      return replace(PacketHandler, 'receive', (receive) => {
        return function (now, from, bytes, length) {
          const own = this.label
          this.label = bytes[1] | (bytes[2] << 8) | (bytes[3] << 16) | (bytes[4] << 24)
          // Also disable the check of the receiver's id, because it would reject the same packets
          // and hide the injected bug.
          Object.defineProperty(this, 'isMisdelivered', { value: false })
          const isAccepted = receive.call(this, now, from, bytes, length)
          this.label = own
          return isAccepted
        }
      })
    },
  },
  {
    name: 'chance',
    says: 'the engine uses random numbers that do not depend on the seed',
    finds: ['S21'],
    plant: () => {
      let state = performance.now() | 1
      return replace(LiveMembers, 'sample', (sample) => {
        return function (k, rng, except) {
          state = Math.imul(state, 48_271) | 1
          const skips = (state >>> 8) % 3
          for (let i = 0; i < skips; i++) rng.next()
          return sample.call(this, k, rng, except)
        }
      })
    },
  },
]
