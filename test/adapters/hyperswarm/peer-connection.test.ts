import t from 'tap'
import { MultiplexedStream } from '../../../lib/adapters/hyperswarm/multiplexed-stream.js'
import { PeerConnection } from '../../../lib/adapters/hyperswarm/peer-connection.js'
import { type Stream, frame } from '../../../lib/network/transport/index.js'
import { connected } from './mock-swarm.js'

const MIB = 1_024 * 1_024

t.test('PeerConnection', async (t) => {
  const setUp = () => {
    const { ends, ...rest } = connected()
    const streams: Stream[] = []
    const hellos: string[] = []
    let closed = 0
    const events = {
      hello: (_peer: PeerConnection, endpoint: string) => void hellos.push(endpoint),
      datagram: () => {},
      stream: (stream: Stream) => void streams.push(stream),
      closed: () => void closed++,
    }
    const peers = ends.map((one, i) => new PeerConnection(one, events, new Uint8Array(32).fill(i)))
    return { ...rest, ends, peers, streams, hellos, closed: () => closed }
  }

  t.test('multiplexes streams that can be closed independently', async (t) => {
    const { peers, streams, closed, fire } = setUp()
    const one = peers[0].open()!
    const other = peers[1].open()!
    t.equal(streams.length, 2)
    one.send(Buffer.from('a'))
    one.send(Buffer.from('b'))
    t.equal(Buffer.from((await streams[0].receive(100))!).toString(), 'a')
    t.equal(Buffer.from((await streams[0].receive(100))!).toString(), 'b')
    const waiting = streams[0].receive(Infinity)
    const late = other.receive(5)
    t.equal(await late, undefined, 'receive() times out')
    one.close()
    one.send(Buffer.from('too late'))
    t.equal(await waiting, undefined)
    streams[0].close()
    const last = other.receive(Infinity)
    fire(1, 'error')
    fire(1, 'close')
    t.equal(await last, undefined)
    t.equal(closed(), 1)
  })

  t.test('limits the number of streams, and closes on a malformed frame', async (t) => {
    const { peers, ends, destroyed, streams } = setUp()
    const opened = Array.from({ length: 130 }, () => peers[0].open())
    t.equal(opened.filter((stream) => stream === undefined).length, 2)
    t.equal(streams.length, 128)
    const say = (...bytes: number[]): boolean => ends[0].write(frame(Uint8Array.from(bytes)))
    say(1, 0, 0, 1, 1)
    say(1, 0, 0, 0, 2)
    say(2, 0, 0, 9, 9, 65)
    say(3, 0, 0, 9, 9)
    say(9, 0, 0, 0, 0)
    t.same(destroyed, [])
    say(2, 0)
    t.same(destroyed, [1])
    say()
    t.same(destroyed, [1, 1])
  })

  t.test('holds back only the sender whose reader is slow', async (t) => {
    const { peers, streams } = setUp()
    for (const peer of peers) peer.introduce([])
    const [slow, fast] = [peers[0].open()!, peers[0].open()!]
    let sent = 0
    for (; slow.taken!() === undefined && sent < 100; sent++) slow.send(Buffer.alloc(MIB / 8))
    t.equal(sent, 8)
    const waiting = slow.taken!()
    const large = Buffer.alloc(3 * MIB, 'abcde')
    fast.send(large, true)
    t.ok(large.equals(streams[1].receiveBuffered!()!))
    t.equal(fast.taken!(), undefined)
    t.equal(slow.taken!(), waiting)
    for (let read = 0; read < 2; read++) await streams[0].receive(Infinity)
    await t.resolves(waiting!, 'reading resumes the sender')
    slow.send(large)
    for (let read = 0; read < 2; read++) await streams[0].receive(Infinity)
    const last = slow.taken!()
    streams[0].close()
    await t.resolves(last!, 'closing resumes the sender')
  })

  t.test('closes a new connection on which nothing arrives', async (t) => {
    const { peers, destroyed } = setUp()
    for (const peer of peers) peer.closeIfSilent()
    t.same(destroyed, [])
    peers[0].introduce([])
    for (const peer of peers) peer.closeIfSilent()
    t.same(destroyed, [0])
  })

  t.test('delivers batched messages before it leaves', async (t) => {
    const { peers, streams } = setUp()
    peers[0].open()!.send(Buffer.from('last'))
    await peers[0].leave()
    t.equal(String(streams[0].receiveBuffered!()), 'last')
    t.equal(await streams[0].receive(Infinity), undefined)
    t.ok(peers[1].hasLeft)
  })

  t.test('closes on malformed credit, and on a malformed or repeated introduction', async (t) => {
    const of = (kind: number, bytes: number) => frame(Buffer.alloc(5 + bytes).fill(kind, 0, 1))
    for (const frames of [[of(6, 3)], [of(7, 31)], [of(7, 32 * 257)], [of(7, 32), of(7, 32)]]) {
      const { ends, destroyed } = setUp()
      ends[0].write(Buffer.concat(frames))
      t.same(destroyed, [1])
    }
  })
})

t.test('a stream closes when either side has 128 MiB left to read', async (t) => {
  for (const method of ['send', 'arrive'] as const) {
    const closedAt: number[] = []
    let count = 0
    const stream = new MultiplexedStream({
      write() {},
      flush() {},
      credit() {},
      finish: () => closedAt.push(count),
    })
    const message = new Uint8Array(MIB)
    while (count++ < 128) stream[method](message)
    t.strictSame(closedAt, [128])
    t.equal(await stream.receive(Infinity), undefined)
  }
})
