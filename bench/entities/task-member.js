// One process of the part `tasks`. It hosts an entity that responds to each WebSocket message with one
// message, and sends its port to its parent once the cluster is ready. Its argument is the seed.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { joinCluster } from 'gyre'
import { Entity, EntityTask, entities, memoryStore } from 'gyre/entities'
import { entitySockets } from 'gyre/entity-sockets'

class Assistant extends Entity {
  state = { calls: 0 }
  reply = new EntityTask(this, 'reply', generate, () => this.broadcast('ended'))

  onMessage(socket, command) {
    this.state.calls++
    if (command === 'start') return this.reply.start()
    if (command === 'stop') this.reply.stop()
    socket.send(command)
  }
}

async function generate({ broadcast, signal }) {
  broadcast('token')
  await once(signal, 'abort')
}

const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds: [process.argv[2]], minMembers: 3 })
const assistants = entities(cluster, 'assistants', Assistant, { store: memoryStore() })
const server = createServer().listen(0, '127.0.0.1')
server.on('upgrade', entitySockets(assistants, { keyOf: () => 'key', authorize: () => true }))
await once(server, 'listening')
process.on('disconnect', () => process.exit())
process.on('message', () => {
  const isReady = cluster.readiness().ready && assistants.ring.peers.members.length === 2
  process.send({ isReady, isOwner: assistants.ring.owns('key'), port: server.address().port })
})
process.send({})
