// One process of the part `watchers`. It runs the commands of its parent. Its argument is the seed.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { joinCluster } from 'gyre'
import { Entity, entities, memoryStore } from 'gyre/entities'
import { entitySockets } from 'gyre/entity-sockets'
import { cpuSeconds } from '../report.js'

const KEY = 'room'

class Room extends Entity {
  state = {}

  say(text) {
    this.broadcast(text)
  }

  size() {
    return this.sockets.length
  }
}

const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds: [process.argv[2]], minMembers: 2 })
const rooms = entities(cluster, 'rooms', Room, { store: memoryStore() })
const server = createServer().listen(0, '127.0.0.1')
server.on('upgrade', entitySockets(rooms, { keyOf: () => KEY, authorize: () => true }))
await once(server, 'listening')

let control
let received = 0
let awaited

async function read(messages) {
  for await (const _ of messages) if (++received === awaited?.count) awaited.resolve()
}

const commands = {
  state: () => ({
    isReady: cluster.readiness().ready && rooms.ring.peers.members.length === 1,
    isOwner: rooms.ring.owns(KEY),
    port: server.address().port,
  }),
  async watch(count) {
    const { signal } = (control = new AbortController())
    received = 0
    for (let at = 0; at < count; at++) void read(await rooms.watch(KEY, { signal }))
  },
  unwatch: () => control.abort(),
  receive: (count) => received >= count || new Promise((resolve) => (awaited = { count, resolve })),
  say: (text) => rooms.get(KEY).say(text),
  size: () => rooms.get(KEY).size(),
  cpuSeconds,
  memory() {
    // The second collection frees the buffers that the first has found.
    globalThis.gc()
    globalThis.gc()
    const { heapUsed, arrayBuffers } = process.memoryUsage()
    return heapUsed + arrayBuffers
  },
}

process.on('disconnect', () => process.exit())
process.on('message', async ([name, value]) => process.send([await commands[name](value)]))
process.send([])
