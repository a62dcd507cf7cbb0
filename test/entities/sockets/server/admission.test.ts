import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import t from 'tap'
import { WebSocket } from 'ws'
import { Entity, entities, memoryStore } from '../../../../lib/entities/index.js'
import { entitySockets } from '../../../../lib/entities/sockets/server/index.js'
import { joinCluster } from '../../../../lib/index.js'

class Room extends Entity {
  state = {}
  onConnect(socket: { data: unknown; send(message: string): void }): void {
    socket.send(`welcome, ${socket.data}`)
  }
}

t.test('only an authorised client from an allowed origin reaches the entity', async (t) => {
  const cluster = await joinCluster({ bind: '127.0.0.1:0' })
  t.teardown(() => cluster.close())
  const store = memoryStore({ minMembers: 1 })
  const rooms = entities(cluster, 'rooms', Room, { store, ring: { slots: 1 } })
  const keyOf = (): string => 'lobby'
  for (const wrong of [{ authorize: true }, { origins: '*' }]) {
    t.throws(() => entitySockets(rooms, { keyOf, authorize: () => true, ...wrong } as never), {
      code: 'BAD_OPTION',
    })
  }
  t.throws(() => entitySockets(rooms, { keyOf } as never), {
    code: 'BAD_OPTION',
    message: /authorize is required.*authorize: \(\) => true if every key is public/,
  })
  const upgrade = entitySockets(rooms, { keyOf, authorize: ({ url }) => url!.slice(1) })
  const server = createServer().on('upgrade', upgrade)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  await rooms.ring.settled()

  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const connect = async (user: string, origin: string): Promise<string> => {
    const socket = new WebSocket(`ws://${host}/${user}`, { origin })
    const [message] = await once(socket, 'message')
    socket.close()
    await once(socket, 'close')
    return String(message)
  }
  t.equal(await connect('ann', `http://${host}`), 'welcome, ann')
  await t.rejects(connect('ann', 'https://stranger.example'), /403/)
  await t.rejects(connect('', `http://${host}`), /403/)
})
