// Breaks down the membership protocol's traffic by packet type, in a simulated cluster with the
// `lan` profile.
//
//     node --import=./test/typescript.mjs bench/bytes.js
import { PacketReader } from '../lib/membership/core/packets/packet-reader.js'
import { World } from '../sim/world/world.js'
import { printTables, table } from './report.js'

const KINDS = ['gossip', 'ping', 'ack', 'ping-req', 'nack']
const SECONDS = 60

/** Returns the bytes per second that each member sends, for each packet type and in total. */
function measureTraffic(nodes, crashes) {
  const reader = new PacketReader()
  const bytes = { updates: 0 }
  for (const kind of KINDS) bytes[kind] = 0
  let isCounting = false
  const world = new World({
    nodes,
    observers: [
      {
        sent(datagram) {
          if (!isCounting) return
          reader.read(datagram.bytes, datagram.length)
          let updates = 0
          for (let i = 0; i < reader.updateCount; i++) {
            const { idLength, endpointLength, metaLength } = reader.updates[i]
            updates += 9 + idLength + endpointLength + metaLength
          }
          bytes[KINDS[reader.kind]] += datagram.length - updates
          bytes.updates += updates
        },
      },
    ],
  })
  world.run(5_000)
  isCounting = true
  for (let i = 0; i < crashes; i++) world.at(world.now + i * 5_000, () => world.crash(i))
  world.run(SECONDS * 1_000)
  const perMemberSecond = (value) => (value / nodes / SECONDS).toFixed(1)
  const total = KINDS.reduce((sum, kind) => sum + bytes[kind], bytes.updates)
  return [
    ...KINDS.map((kind) => perMemberSecond(bytes[kind])),
    perMemberSecond(bytes.updates),
    perMemberSecond(total),
  ]
}

printTables(
  table(`Bytes sent per second by each member, averaged over ${SECONDS} s`, [
    ['Scenario', ...KINDS, 'membership updates', 'total'],
    ['32 members, idle', ...measureTraffic(32, 0)],
    ['32 members, 1 crash', ...measureTraffic(32, 1)],
    ['1,000 members, idle', ...measureTraffic(1_000, 0)],
    ['1,000 members, 10 crashes', ...measureTraffic(1_000, 10)],
  ]),
)
