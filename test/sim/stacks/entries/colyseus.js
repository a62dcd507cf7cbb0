import { Room, Server } from '@colyseus/core'
import { Client } from '@colyseus/sdk'
import { WebSocketTransport } from '@colyseus/ws-transport'
import { PEER, PORT, probe } from './kit.js'

class Adder extends Room {
  onCreate() {
    this.onMessage('add', (client, number) => client.send('sum', number + 1))
  }
}

const server = new Server({ transport: new WebSocketTransport(), greet: false })
server.define('adder', Adder)
await server.listen(PORT)
probe(async () => {
  const room = await new Client(`ws://${PEER}`).joinOrCreate('adder')
  room.send('add', 1)
  const sum = await new Promise((resolve) => room.onMessage('sum', resolve))
  await room.leave()
  return sum
})
