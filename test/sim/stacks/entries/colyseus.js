import core from '@colyseus/core'
import { WebSocketTransport } from '@colyseus/ws-transport'
import { Client } from 'colyseus.js'
import { PEER, PORT, probe } from './kit.js'

class Adder extends core.Room {
  onCreate() {
    this.onMessage('add', (client, number) => client.send('sum', number + 1))
  }
}

const server = new core.Server({ transport: new WebSocketTransport(), greet: false })
server.define('adder', Adder)
await server.listen(PORT)
probe(async () => {
  const room = await new Client(`ws://${PEER}`).joinOrCreate('adder')
  room.send('add', 1)
  const sum = await new Promise((resolve) => room.onMessage('sum', resolve))
  await room.leave()
  return sum
})
