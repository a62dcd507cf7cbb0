import { Server } from 'node:net'
import { crc32 } from 'node:zlib'
import t from 'tap'
import {
  ALIVE,
  MemberDirectory,
  encodeAhead,
  incarnationOf,
  labelOf,
  PACKET,
  PacketReader,
  PacketWriter,
  SUSPECT,
  wordOf,
  type Endpoint,
} from '../../../lib/membership/core/index.js'
import { StallAnnouncer } from '../../../lib/cluster/members/stall-announcer.js'
import { DenseMemberTable } from '../../../lib/membership/core/view/dense-member-table.js'
import { HeartbeatThread } from '../../../lib/membership/heartbeat/heartbeat-thread.js'
import { ThreadedUdpSocket } from '../../../lib/membership/heartbeat/threaded-udp-socket.js'
import { PingResponder } from '../../../lib/membership/heartbeat/ping-responder.js'
import type {
  ThreadDatagram,
  BlockedStage,
} from '../../../lib/membership/heartbeat/thread-messages.js'
import { StallUpdateSelector } from '../../../lib/membership/heartbeat/stall-update-selector.js'
import { MainThreadWatchdog } from '../../../lib/membership/heartbeat/main-thread-watchdog.js'
import { parseKey, Keyring, newKey } from '../../../lib/network/encryption/index.js'
import { DatagramCipher } from '../../../lib/network/encryption/datagram-cipher.js'
import { withChecksum, withoutChecksum } from '../../../lib/network/transport/internal.js'
import { Rig } from '../core/rig.js'

// Unit tests for the components of the heartbeat thread. The file with the suffix ".real" runs the real thread.

const carried = (name: number): ThreadDatagram => [Uint8Array.of(name), '10.0.0.1', 7]

t.test(
  'the watchdog returns the datagrams that the main thread has not processed in time',
  async (t) => {
    let taken = 0
    const watchdog = new MainThreadWatchdog(() => taken, { graceMs: 25, hangMs: 1_000 })
    const names = (nowMs: number): number[] =>
      watchdog.takeOverdue(nowMs).map(([bytes]) => bytes[0])
    watchdog.add(0, carried(1))
    watchdog.add(10, carried(2))
    t.same(names(20), [])
    taken = 1
    t.same(
      [names(30), watchdog.hasPending],
      [[], true],
      'a datagram that the main thread has processed is skipped',
    )
    t.same([names(35), watchdog.hasPending], [[2], false])
    taken = 2
    watchdog.add(50, carried(3))
    t.same(names(5_000), [], 'no datagram is returned after hangMs')
    taken = 3
    watchdog.add(6_000, carried(4))
    t.same(names(6_025), [4], 'a new stall is handled again')
    taken = 4
    for (let i = 0; i < 8_191; i++) watchdog.add(6_100, carried(5))
    t.notOk(watchdog.isFull)
    watchdog.add(6_100, carried(5))
    t.ok(watchdog.isFull, 'the queue reports that it is full')
    t.equal(names(6_125).length, 8_192, 'all queued datagrams are returned')
    t.same([watchdog.isDead(6_200), watchdog.isDead(7_200)], [false, true])
  },
)

t.test('the responder acknowledges pings for its member and ignores everything else', async (t) => {
  const label = labelOf('gyre')
  const key = newKey()
  const sealed = new DatagramCipher(
    new Keyring([parseKey(key)]),
    { random: () => 7, epochSeconds: () => 9 },
    'gyre',
  )
  const summed = (packet: Uint8Array): Uint8Array => {
    const sum = Buffer.alloc(4)
    sum.writeUInt32BE(crc32(packet))
    return Buffer.concat([packet, sum])
  }
  const packet = (target: string, labelled = label): Uint8Array => {
    const writer = new PacketWriter()
    writer.begin({ label: labelled, from: 'b', mtuBytes: 1_400 }, 0, 0)
    if (target === '') writer.ack(5)
    else writer.ping(5, target)
    return writer.bytes.slice(0, writer.length)
  }
  const reader = new PacketReader()
  for (const keys of [[], [parseKey(key).bytes]]) {
    let last = 0
    const member = { id: 'a', label, cluster: 'gyre', keys }
    const answerer = new PingResponder(member, { random: () => ++last, epochSeconds: () => 9 })
    const close = keys.length === 0 ? summed : (bytes: Uint8Array) => sealed.encrypt(bytes)
    const answer = answerer.respondTo(close(packet('a')))!
    const opened = keys.length === 0 ? answer.subarray(0, -4) : sealed.decrypt(answer)
    t.ok(typeof opened !== 'string' && reader.read(opened, opened.length))
    t.same([reader.kind, reader.sequence, reader.label], [PACKET.ack, 5, label])
    for (const other of [packet('c'), packet(''), packet('a', label ^ 2), Uint8Array.of(9)]) {
      t.equal(answerer.respondTo(close(other)), undefined)
    }
    t.equal(answerer.respondTo(Buffer.alloc(60, 1)), undefined)
    const more = answerer.respondTo(close(packet('a')), () => Uint8Array.of(0x78, 1))
    t.equal(more!.length, answer.length + 2, 'the ack carries the prepared update')
  }
})

t.test('in mixed mode, a plaintext ping receives a plaintext ack', async (t) => {
  const key = parseKey(newKey())
  const label = labelOf('gyre')
  const member = { id: 'a', label, cluster: 'gyre', keys: [key.bytes], isMixed: true }
  const answerer = new PingResponder(member, { random: () => 1, epochSeconds: () => 9 })
  const writer = new PacketWriter()
  writer.begin({ label, from: 'b', mtuBytes: 1_400 }, 0, 0)
  writer.ping(5, 'a')
  const packet = withChecksum(writer.bytes.subarray(0, writer.length))
  const answer = withoutChecksum(answerer.respondTo(packet)!)!
  const reader = new PacketReader()
  t.ok(reader.read(answer, answer.length), 'the appended key id does not prevent decoding')
  t.same([reader.kind, reader.sequence], [PACKET.ack, 5])
  packet[3] ^= 1
  t.equal(answerer.respondTo(packet), undefined)
})

t.test('the thread refutes suspicions and announces a long stall', async (t) => {
  const news = new StallUpdateSelector()
  const stage = (afterMs: number, from: number): BlockedStage => {
    const records = [from, from + 1].map((incarnation) => {
      return { incarnation, update: Uint8Array.of(incarnation) }
    })
    return { afterMs, records }
  }
  const told = (stillMs: number, accused = -1): number | undefined =>
    news.select(stillMs, accused)?.[0]
  t.equal(told(5_000), undefined, 'nothing is sent before updates are prepared')
  news.setStages([stage(0, 11), stage(1_000, 13)])
  t.equal(told(500), undefined, 'nothing is sent during a short stall')
  t.equal(told(500, 10), 11, 'an accusation is refuted')
  t.equal(told(500), 11, 'the refutation is repeated to all members')
  t.equal(told(500, 11), 12)
  t.equal(told(500, 12), 12, 'the last prepared refutation is reused')
  t.equal(told(1_000), 13, 'a long stall is announced')
  t.equal(told(1_500, 13), 14)
  news.setStages([stage(0, 21)])
  t.equal(told(9_000), undefined)
})

t.test('the responder detects a suspicion that is piggybacked on a ping', async (t) => {
  const label = labelOf('gyre')
  const answerer = new PingResponder(
    { id: 'a', label, cluster: 'gyre', keys: [] },
    { random: () => 1, epochSeconds: () => 9 },
  )
  const own = { cluster: 'gyre', endpoint: '10.0.0.1:7' as Endpoint, meta: new Uint8Array(0) }
  const seen = (id: string, word: number): number | undefined => {
    const table = new DenseMemberTable(1, new MemberDirectory())
    const slot = (table as unknown as { directory: MemberDirectory }).directory.enterId(id)
    table.add(slot)
    table.setWord(slot, word)
    const writer = new PacketWriter()
    writer.begin({ label, from: 'b', mtuBytes: 1_400 }, 0, 0)
    writer.ping(5, 'a')
    writer.update(table, slot, 0)
    const packet = writer.bytes.slice(0, writer.length)
    const sum = Buffer.alloc(4)
    sum.writeUInt32BE(crc32(packet))
    let accused: number | undefined
    answerer.respondTo(Buffer.concat([packet, sum]), (one) => {
      accused = one
      return encodeAhead({ ...own, id: 'a', incarnation: 9, identity: undefined })
    })
    return accused
  }
  t.equal(seen('a', wordOf(8, SUSPECT)), 8)
  t.equal(seen('a', wordOf(8, ALIVE)), -1)
  t.equal(seen('c', wordOf(8, SUSPECT)), -1)
})

t.test(
  "after a stall, the member's own record overrides the updates that the thread announced",
  async (t) => {
    const { node } = new Rig().start('b')
    const said: { stages: readonly BlockedStage[]; told: (incarnation: number) => void }[] = []
    let waitsVersion = 0
    const stallRecords = new StallAnnouncer({
      heartbeatThread: { setStages: (stages, told) => void said.push({ stages, told }) },
      driver: { node, loop: { input: (act) => act(0) } },
      cluster: 'gyre',
      identity: undefined,
      // Simulate member metadata that exceeds the size limit when only one ring is marked as
      // hanging, but fits when all rings are marked.
      traits: { hanging: (names) => (names.length === 1 ? undefined : Buffer.from(names.join())) },
      waits: () => [
        ['quick', 100],
        ['patient', 5_000],
      ],
      waitsVersion: () => waitsVersion,
    })
    stallRecords.look()
    stallRecords.look()
    t.equal(said.length, 1, 'no updates are prepared while nothing changes')
    waitsVersion++
    stallRecords.look()
    t.equal(said.length, 2, 'a new state hook can change the hangMs of its ring')
    const [{ stages, told }] = said
    t.same(
      stages.map(({ afterMs }) => afterMs),
      [0, 5_000],
    )
    const latest = stages[1].records.at(-1)!.incarnation
    told(latest)
    t.equal(incarnationOf(node.table.word(node.self)), latest + 1)
    node.leave(0)
    stallRecords.look()
    t.same(said[2].stages, [], 'a leaving member is not announced as alive')
  },
)

const LOOPBACK = '127.0.0.1:0' as Endpoint

t.test(
  'the thread receives the identity and the stages, and reports its announcements',
  async (t) => {
    const sockets: ThreadedUdpSocket[] = []
    t.capture(ThreadedUdpSocket.prototype, 'start', async function () {
      sockets.push(this)
    })
    const commands = t.capture(ThreadedUdpSocket.prototype, 'configure')
    t.capture(ThreadedUdpSocket.prototype, 'close', async () => {})
    const thread = new HeartbeatThread(1_000)
    const transport = await thread.bind(LOOPBACK)
    t.teardown(() => transport.close())
    const member = { id: 'a', label: 1, cluster: 'gyre', keys: [] }
    const stages = [{ afterMs: 100, records: [] }]
    const announced: number[] = []
    thread.setIdentity(member)
    thread.setStages(stages, (incarnation) => announced.push(incarnation))
    sockets[0].emit('announced', 7)
    t.same(
      commands().flatMap(({ args }) => args),
      [{ member }, { stages }],
    )
    t.same(announced, [7])
  },
)

t.test('a thread that cannot start leaves neither of its sockets open', async (t) => {
  t.capture(ThreadedUdpSocket.prototype, 'start', () => Promise.reject(new Error('no threads')))
  const udpCloses = t.capture(ThreadedUdpSocket.prototype, 'close', async () => {})
  const tcpCloses = t.capture(Server.prototype, 'close', Server.prototype.close)
  await t.rejects(new HeartbeatThread(1_000).bind(LOOPBACK), {
    code: 'BIND_FAILED',
    cause: { message: 'no threads' },
  })
  t.same([udpCloses().length, tcpCloses().length], [1, 1])
})

t.test('the datagrams of one tick reach the thread as one batch of copies', async (t) => {
  const socket = new ThreadedUdpSocket('', { ip: '127.0.0.1', port: 0, hangMs: 1_000 })
  const posted: unknown[] = []
  Object.assign(socket, { worker: { postMessage: (command: unknown) => posted.push(command) } })
  const buffer = new Uint8Array(4)
  const send = (port: number) =>
    new Promise((resolve) => socket.send(buffer.fill(port), 0, 2, port, '127.0.0.1', resolve))
  await Promise.all([send(1), send(2)])
  await send(3)
  const datagramTo = (port: number) => [Uint8Array.of(port, port), '127.0.0.1', port]
  t.strictSame(posted, [{ send: [1, 2].map(datagramTo) }, { send: [datagramTo(3)] }])
})
