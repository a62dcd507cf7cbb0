import { EventEmitter } from 'node:events'
import { setImmediate as settle } from 'node:timers/promises'
import t from 'tap'
import type { SocketEvent } from '../../../../lib/entities/sockets/connection.js'
import { SocketHandoff } from '../../../../lib/entities/sockets/socket-handoff.js'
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

/** A leave gives up its runs at `runsEndAt`. A message waits for `finishTurns` unless `turnMs` is 0. */
function connect(turnMs = 0, runsEndAt = Infinity) {
  const [socket, raw] = [new FakeSocket(), new EventEmitter()]
  const events: string[] = []
  const handoff = new AbortController()
  let timer: () => void
  let now = 0
  let endTurn = (): void => {}
  const clock = {
    now: () => now,
    soon: (callback: () => void) => callback(),
    after(_ms: number, callback: () => void) {
      timer = callback
      return () => {}
    },
  }
  const ring = { peers: { clock, runsEndAt }, run: async () => {} } as never
  const deps = {
    own: { moving: handoff.signal, check: () => true },
    turns: {
      startHandoff: (key: string) =>
        new SocketHandoff({ ring, key, limitMs: Infinity, protectTurns: () => () => {} }),
      reportDropped: () => void events.push('dropped'),
      async run(_key: string, event: SocketEvent, _own: unknown, isTooLate?: () => boolean) {
        if (isTooLate?.()) return event.connection.close(1012, '')
        events.push([event.method, ...event.args].join(' '))
        if (turnMs > 0 && isTooLate) await new Promise<void>((resolve) => (endTurn = resolve))
        return ''
      },
      forget: () => void events.push('forgotten'),
    },
    clock,
    maxBufferedBytes: 100,
  }
  const send = (count: number): void => {
    for (let at = 0; at < count; at++) socket.emit('message', Buffer.from('a'), false)
  }
  const finishTurns = async (count: number): Promise<void> => {
    for (let at = 0; at < count; at++) {
      await settle()
      now += turnMs
      endTurn()
    }
    await settle()
  }
  const connection = new ClientConnection(socket as never, raw as never, deps as never)
  /** Delivers messages until the connection stops reading, and returns their number. */
  const fill = (message: Buffer): number => {
    let count = 0
    for (; !socket.isPaused && count < 100_000; count++) socket.emit('message', message, true)
    return count
  }
  return {
    connection,
    socket,
    raw,
    events,
    handoff,
    fill,
    send,
    finishTurns,
    expireTimer: () => timer(),
  }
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

t.test('a handoff closes an idle connection, and still runs the messages in flight', async (t) => {
  const { socket, events, handoff, send } = connect()
  handoff.abort('moved')
  t.same(socket.closeCodes, [1012])
  send(1)
  await settle()
  t.same(events, ['onConnect', 'onMessage a'])
})

t.test('a handoff closes a connection only after its backlog, however long', async (t) => {
  const { socket, events, handoff, send, finishTurns } = connect(10_000)
  send(20)
  handoff.abort('moved')
  await finishTurns(19)
  t.same(socket.closeCodes, [])
  await finishTurns(1)
  t.same([socket.closeCodes, events.length], [[1012], 21])
})

t.test('a lost slot closes its connections immediately', async (t) => {
  const { socket, handoff, send } = connect(100)
  send(20)
  handoff.abort('superseded')
  t.same(socket.closeCodes, [1012])
})

for (const [backlog, early, code] of [
  [5, [1012], 1012],
  [12, [], 1012],
  [30, [], 3012],
] as const) {
  t.test(`a leave closes a sender with a backlog of ${backlog} s with ${code}`, async (t) => {
    const { socket, events, handoff, send, finishTurns } = connect(1_000, 20_000)
    send(backlog)
    handoff.abort('moved')
    await finishTurns(1)
    send(1)
    await finishTurns(1)
    t.same(socket.closeCodes, early)
    await finishTurns(30)
    t.same(socket.closeCodes, [code])
    const count = (name: string): number => events.filter((event) => event === name).length
    t.same([count('onMessage a'), count('dropped')], code === 1012 ? [backlog + 1, 0] : [18, 1])
  })
}

t.test('the time for the closing handshake starts again when reading resumes', async (t) => {
  const { socket, handoff, fill, finishTurns, expireTimer } = connect(100)
  handoff.abort('moved')
  fill(Buffer.alloc(2 ** 18))
  expireTimer()
  t.notOk(socket.isTerminated)
  await finishTurns(1)
  expireTimer()
  t.ok(socket.isTerminated)
})

t.test('a handoff limits the size of the messages that it reads ahead', async (t) => {
  const { handoff, fill } = connect()
  handoff.abort('moved')
  t.equal(fill(Buffer.alloc(2 ** 18)), 16)
})

t.test('data that a handoff leaves unread is reported, and onClose still runs', async (t) => {
  const { connection, socket, events, handoff, fill } = connect()
  handoff.abort('moved')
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
