import { EventEmitter } from 'node:events'
import { setImmediate as settle } from 'node:timers/promises'
import t from 'tap'
import type { SocketEvent } from '../../../../lib/entities/sockets/connection.js'
import { ClientConnection } from '../../../../lib/entities/sockets/server/client-connection.js'

class FakeSocket extends EventEmitter {
  isPaused = false
  isTerminated = false
  bufferedAmount = 0
  pause = (): void => void (this.isPaused = true)
  resume = (): void => void (this.isPaused = false)
  terminate = (): void => void (this.isTerminated = true)
  ping(): void {}
  closeCodes: number[] = []
  close = (code: number): void => void this.closeCodes.push(code)
  /** The callback of the latest message. */
  sent: (() => void) | undefined
  send(message: Uint8Array | string, sent?: unknown): void {
    this.bufferedAmount += message.length
    if (typeof sent === 'function') this.sent = sent as () => void
  }
}

function connect(turnMs = 0) {
  const [socket, raw] = [new FakeSocket(), new EventEmitter()]
  const events: string[] = []
  const handoff = new AbortController()
  let timer: () => void
  let now = 0
  const deps = {
    own: { moving: handoff.signal, check: () => true },
    turns: {
      drainMs: 10_000,
      reportDropped: () => void events.push('dropped'),
      run: async (_key: string, { method, args }: SocketEvent) => {
        now += turnMs
        events.push([method, ...args].join(' '))
        return ''
      },
      forget: () => void events.push('forgotten'),
    },
    clock: {
      now: () => now,
      after(_ms: number, callback: () => void) {
        timer = callback
        return () => {}
      },
    },
    maxBufferedBytes: 100,
  }
  const connection = new ClientConnection(socket as never, raw as never, deps as never)
  /** Delivers messages until the connection stops reading, and returns their number. */
  const fill = (message: Buffer): number => {
    let count = 0
    for (; !socket.isPaused && count < 100_000; count++) socket.emit('message', message, true)
    return count
  }
  return { connection, socket, raw, events, handoff, fill, expireTimer: () => timer() }
}

t.test('the events of a socket run as turns, in order', async (t) => {
  const { connection, socket, events } = connect()
  for (const text of ['a', 'b']) socket.emit('message', Buffer.from(text), false)
  socket.emit('close', 1000)
  await connection.finished
  t.same(events, ['onConnect', 'onMessage a', 'onMessage b', 'onClose 1000', 'forgotten'])
})

t.test('reading pauses while many messages wait for their turns', async (t) => {
  const { socket } = connect()
  for (let count = 0; count < 100; count++) socket.emit('message', Buffer.from('a'), false)
  t.ok(socket.isPaused)
  await settle()
  t.notOk(socket.isPaused)
})

t.test('a message stays outside the heap until it is the next to run', async (t) => {
  const { socket, events } = connect()
  const toString = (): string => `after ${events.length} turns`
  for (let count = 0; count < 2; count++)
    socket.emit('message', Object.assign(Buffer.from('a'), { toString }), false)
  await settle()
  t.same(events, ['onConnect', 'onMessage after 1 turns', 'onMessage after 2 turns'])
})

t.test('a handoff reads ahead only as far as the entity can commit in time', async (t) => {
  const { socket, handoff, fill } = connect(100)
  for (let round = 0; round < 10; round++) {
    t.equal(fill(Buffer.of(1)), 4)
    await settle()
  }
  handoff.abort()
  const count = fill(Buffer.of(1))
  t.ok(count === 80 || count === 81, `${count} turns of 100 ms fit into 80 % of drainMs`)
  t.ok(socket.isPaused)
})

t.test('a handoff limits the size of the messages that it reads ahead', async (t) => {
  const { handoff, fill } = connect()
  handoff.abort()
  t.equal(fill(Buffer.alloc(2 ** 18)), 16)
})

t.test('data that a handoff leaves unread is reported, and onClose still runs', async (t) => {
  const { connection, socket, events, handoff, fill } = connect()
  handoff.abort()
  t.equal(fill(Buffer.of()), 16_384)
  socket.emit('close', 1006)
  await connection.finished
  t.same(
    events.filter((event) => !event.startsWith('onMessage')),
    ['onConnect', 'dropped', 'onClose 1006', 'forgotten'],
  )
})

t.test('a client that stops reading is disconnected', async (t) => {
  const { connection, socket } = connect()
  socket.bufferedAmount = 101
  connection.write(Uint8Array.of(1), true)
  t.ok(socket.isTerminated)
})

t.test('a replay is sent one page at a time, and does not count against the buffer', async (t) => {
  const { connection, socket, expireTimer } = connect()
  let isResumed = false
  const resume = (): boolean => (isResumed = true)
  connection.writePage(['a'.repeat(500), 'b'])
  connection.write(Uint8Array.of(1), true)
  t.same([socket.isTerminated, connection.hasRoom(resume)], [false, false])
  socket.sent?.()
  expireTimer()
  t.same([isResumed, connection.hasRoom(resume)], [true, true])
  connection.close(1006, '')
  t.ok(socket.isTerminated)
})

t.test('a client is disconnected only if it sends nothing between two pings', async (t) => {
  const { socket, raw, expireTimer } = connect()
  expireTimer()
  raw.emit('data')
  expireTimer()
  t.notOk(socket.isTerminated)
  expireTimer()
  t.ok(socket.isTerminated)
})

t.test('a client that ignores the closing handshake is disconnected', async (t) => {
  const { connection, socket, events, expireTimer } = connect()
  socket.emit('error', new Error('invalid frame'))
  connection.close(1011, '')
  socket.emit('message', Buffer.from('late'), false)
  await settle()
  t.same([socket.closeCodes, socket.isTerminated, events], [[1002], false, ['onConnect']])
  expireTimer()
  t.ok(socket.isTerminated)
})
