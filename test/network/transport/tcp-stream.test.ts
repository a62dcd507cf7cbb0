import type { Socket } from 'node:net'
import { performance } from 'node:perf_hooks'
import { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { frame } from '../../../lib/network/transport/frames.js'
import { TcpStream } from '../../../lib/network/transport/tcp-stream.js'

const MESSAGE = Uint8Array.of(7)

/** Creates a stream on a fake socket. `writes` lists the number of messages in each write. */
function createStream() {
  const writes: number[] = []
  const socket = new Duplex({
    read() {},
    write(chunk: Buffer, _encoding, done) {
      writes.push(chunk.length / frame(MESSAGE).length)
      done()
    },
  })
  Object.assign(socket, { setNoDelay() {}, setKeepAlive() {} })
  return { stream: new TcpStream(socket as Socket), socket, writes }
}

t.test('a TCP stream', async (t) => {
  let now = 0
  t.capture(performance, 'now', () => now)

  t.test('writes a message immediately only if the previous message was alone', async (t) => {
    const { stream, writes } = createStream()
    const sendInOneTurn = async (count: number) => {
      for (let i = 0; i < count; i++) stream.send(MESSAGE)
      const immediate = writes.splice(0)
      await nextTurn()
      return { immediate, deferred: writes.splice(0) }
    }
    t.same(await sendInOneTurn(1), { immediate: [], deferred: [1] })
    t.same(await sendInOneTurn(1), { immediate: [1], deferred: [] })
    t.same(await sendInOneTurn(5), { immediate: [1], deferred: [4] })
    t.same(await sendInOneTurn(5), { immediate: [], deferred: [5] })
  })

  t.test('returns buffered messages in order, and reads more once they are consumed', async (t) => {
    const { stream, socket } = createStream()
    t.equal(stream.receiveBuffered(), undefined)
    socket.push(Buffer.concat([1, 2, 3].map((byte) => frame(Uint8Array.of(byte)))))
    t.equal((await stream.receive(Infinity))?.[0], 1)
    socket.push(frame(Uint8Array.of(4)))
    const buffered = [1, 2, 3].map(() => stream.receiveBuffered()?.[0])
    t.same(buffered, [2, 3, undefined])
    t.equal((await stream.receive(Infinity))?.[0], 4)
  })

  t.test('spreads a burst of messages over several turns of the event loop', async (t) => {
    const { stream, socket } = createStream()
    const sent = Array.from({ length: 50 }, (_, i) => i)
    const received: number[] = []
    socket.push(Buffer.concat(sent.map((byte) => frame(Uint8Array.of(byte)))))
    const reading = (async () => {
      while (received.length < sent.length) {
        received.push((stream.receiveBuffered() ?? (await stream.receive(Infinity)))![0])
        now++
      }
    })()
    const countTurn = async (otherWorkMs: number) => {
      const before = received.length
      now += otherWorkMs
      await nextTurn()
      return received.length - before
    }
    await nextTurn()
    t.equal(received.length, 5)
    t.equal(await countTurn(0), 5)
    t.equal(await countTurn(80), 20, 'the slice grows with the other work')
    t.equal(await countTurn(0), 5)
    await reading
    t.same(received, sent)
  })
})
