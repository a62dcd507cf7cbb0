import { EventEmitter } from 'node:events'
import { setImmediate as settle } from 'node:timers/promises'
import t from 'tap'
import type { SocketEvent } from '../../../lib/entities/index.js'
import { ClientConnection } from '../../../lib/entities/sockets/client-connection.js'

class FakeSocket extends EventEmitter {
  isPaused = false
  isTerminated = false
  bufferedAmount = 0
  pause = (): void => void (this.isPaused = true)
  resume = (): void => void (this.isPaused = false)
  terminate = (): void => void (this.isTerminated = true)
  ping(): void {}
  send(): void {}
}

function connect() {
  const [socket, raw] = [new FakeSocket(), new EventEmitter()]
  const events: string[] = []
  let timer: () => void
  const deps = {
    turns: {
      run: async (_key: string, { method, args }: SocketEvent) => {
        return events.push([method, ...args].join(' ')) > 0
      },
      forget: () => void events.push('forgotten'),
    },
    clock: {
      after(_ms: number, callback: () => void) {
        timer = callback
        return () => {}
      },
    },
    maxBufferedBytes: 100,
  }
  const connection = new ClientConnection(socket as never, raw as never, deps as never)
  return { connection, socket, raw, events, expireTimer: () => timer() }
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

t.test('a client that stops reading is disconnected', async (t) => {
  const { connection, socket } = connect()
  socket.bufferedAmount = 101
  connection.write(Uint8Array.of(1), true)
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
