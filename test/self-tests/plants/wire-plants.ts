import { PacketSender } from '../../../lib/membership/core/probing/packet-sender.js'
import { SwimNode } from '../../../lib/membership/core/swim-node.js'
import { replace, type Plant } from './plant.js'

// Injected bugs in sending and receiving datagrams.

export const WIRE_PLANTS: readonly Plant[] = [
  {
    name: 'believes-garbage',
    says: 'a malformed datagram changes the membership view',
    finds: ['S17'],
    where: { faults: [{ kind: 'truncate', atMs: 1_000, with: { rate: 0.3 } }] },
    plant: () => {
      return replace(SwimNode, 'receive', (receive) => {
        return function (now, from, bytes, length) {
          const before = this.counters.droppedMalformed
          const deadline = receive.call(this, now, from, bytes, length)
          if (this.counters.droppedMalformed > before) this['membership'].view.low ^= 1
          return deadline
        }
      })
    },
  },
  {
    name: 'counts-too-little',
    says: 'a node does not count the bytes of the acks that it sends',
    finds: ['S26'],
    plant: () => {
      return replace(PacketSender, 'ack', (ack) => {
        return function (...of) {
          const before = this['counters'].bytesSent
          ack.apply(this, of)
          this['counters'].bytesSent = before
        }
      })
    },
  },
]
