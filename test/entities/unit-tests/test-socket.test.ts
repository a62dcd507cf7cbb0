import t from 'tap'
import { Entity, type EntitySocket, testEntity } from '../../../lib/entities/index.js'

class Room extends Entity {
  state = { events: [] as string[] }

  onConnect(socket: EntitySocket): void {
    this.state.events.push(`${socket.data} joined`)
    socket.send(`${this.sockets.length} here`)
    if (socket.data === 'eve') throw new Error('banned')
  }

  onMessage(socket: EntitySocket, message: string | Uint8Array): void {
    this.broadcast(message)
    if (message === 'fail') throw new Error('bad message')
    if (message !== 'quit') return
    socket.close(4_000, 'bye')
    socket.send('too late')
  }

  async onClose(socket: EntitySocket, code: number): Promise<void> {
    await Promise.resolve()
    if (code === 4_001) throw new Error('bad code')
    this.state.events.push(`${socket.data} left with ${code}`)
  }

  count(): number {
    return this.sockets.length
  }
}

t.test('sockets exchange text and bytes, and each handler runs as a turn', async (t) => {
  const room = testEntity(Room)
  const [ann, bob] = [await room.connect('ann'), await room.connect()]
  await ann.send('hello')
  await bob.close()
  await ann.send(Uint8Array.of(1, 2))
  t.strictSame(ann.received, ['1 here', 'hello', Uint8Array.of(1, 2)])
  t.strictSame(bob.received, ['2 here', 'hello'])
  t.strictSame(room.broadcasts, ['hello', Uint8Array.of(1, 2)])
  t.strictSame([ann.closed, bob.closed], [undefined, { code: 1_000, reason: '' }])
  t.strictSame(room.state.events, ['ann joined', 'true joined', 'true left with 1000'])
  await t.rejects(bob.send('again'), { code: 'CLOSED', message: /closed with 1000/ })
})

t.test('when the entity closes a socket, later messages are dropped', async (t) => {
  const room = testEntity(Room)
  const ann = await room.connect('ann')
  await Promise.all([ann.send('quit'), ann.send('dropped')])
  t.strictSame(room.state.events, ['ann joined', 'ann left with 4000'])
  await ann.close()
  t.strictSame([ann.received, ann.closed], [['1 here', 'quit'], { code: 4_000, reason: 'bye' }])
  t.strictSame([room.broadcasts, room.state.events.length], [['quit'], 2])
})

t.test('a handler that throws is rolled back, and closes its socket', async (t) => {
  const room = testEntity(Room)
  await t.rejects(room.connect('eve'), { message: 'banned' })
  const ann = await room.connect('ann')
  await t.rejects(ann.send('fail'), { message: 'bad message' })
  t.strictSame([ann.received, ann.closed?.code, room.broadcasts], [['1 here'], 1_011, []])
  await t.rejects((await room.connect('bob')).close(4_001), { message: 'bad code' })
  t.strictSame(room.state.events, ['ann joined', 'ann left with 1011', 'bob joined'])
  t.strictSame([await room.stub.count(), room.faults.length], [0, 3])
})
