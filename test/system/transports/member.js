// A member that runs its parent's commands. Only the options of `joinCluster` depend on the transport.
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { joinCluster } from 'gyre'
import { Entity, EntityTask, entities, memoryStore } from 'gyre/entities'
import { openSwarm } from 'gyre/hyperswarm'
import { serveCommands } from '../../support/serve-commands.js'

const { id, secret, bootstrap, hasRandomKey, ...direct } = JSON.parse(process.argv[2])

function swarmOptions() {
  const seed = hasRandomKey ? undefined : createHmac('sha256', secret).update(id).digest()
  const swarm = openSwarm({ topic: secret, seed, bootstrap })
  return { transport: swarm.transport, seeds: [swarm.seeds], protocol: { mtuBytes: 1_000 } }
}

const startedAt = performance.now()
const logger = { debug() {}, info() {}, warn() {}, error() {} }
const cluster = await joinCluster({
  id,
  keys: secret,
  logger,
  ...(bootstrap ? swarmOptions() : direct),
})
const seen = {
  broadcasts: [],
  tasks: [],
  watched: {},
  ownedAlone: 0,
  sent: 0,
  read: [],
}
const noteJoin = () => {
  if (cluster.members.length === 3) seen.joinMs ??= performance.now() - startedAt
}
cluster.on('member', noteJoin)
noteJoin()
cluster.handle('news', ({ body }) => void seen.broadcasts.push(body.length))
cluster.handle('echo', ({ body }) => body)

const gates = new EventTarget()
const [mayRead, mayFinish] = [once(gates, 'read'), once(gates, 'finish')]
cluster.handle('rows', async ({ body }) => {
  await mayRead
  seen.read.push(Buffer.from(body).readUInt32BE())
})

const ring = cluster.ring('notes', { slots: 32 })
const notes = new Map()
ring.on('change', () => {
  if (cluster.members.length === 1) seen.ownedAlone = Math.max(seen.ownedAlone, ring.owned.length)
})
ring.carry({
  release: ({ slot }) => notes.get(slot),
  acquire: ({ slot }, state) => void notes.set(slot, state),
})
ring.handle('owner', () => Buffer.from(id))
ring.handle('put', ({ own, body }) => void notes.set(own.slot, Buffer.from(body)))
ring.handle('get', ({ own }) => notes.get(own.slot))
const noteOf = (key) => Buffer.alloc(50_000, ring.slotOf(key))

async function work({ self, key, broadcast }) {
  seen.tasks.push(key)
  await mayFinish
  broadcast('output')
  await self.append('progress')
  return id
}

class Journal extends Entity {
  state = { entries: [] }
  first = new EntityTask(this, 'first', work, (end) => this.append(end.result), { runOn: 'any' })
  second = new EntityTask(this, 'second', work, (end) => this.append(end.result), { runOn: 'any' })
  third = new EntityTask(this, 'third', work, (end) => this.append(end.result), { runOn: 'any' })

  append(entry) {
    this.broadcast(entry)
    return this.state.entries.push(entry)
  }

  read() {
    return this.state.entries
  }

  startTasks() {
    for (const task of [this.first, this.second, this.third]) task.start()
  }
}
const journals = entities(cluster, 'journals', Journal, { store: memoryStore(), maxTasks: 1 })

const forwardAll = (route, keys, bodyOf = () => Buffer.of()) =>
  Promise.all(keys.map((key) => ring.forward(route, key, bodyOf(key), { timeoutMs: 60_000 })))

async function collect(key, messages) {
  seen.watched[key] = []
  for await (const message of messages) seen.watched[key].push(message)
}

const commands = {
  seen: () => seen,
  view: () => ({
    alive: cluster.members.filter(({ state }) => state === 'alive').map((member) => member.id),
    size: cluster.members.length,
    owned: ring.owned.length,
    isReady: cluster.readiness().ready,
  }),
  open: (gate) => gates.dispatchEvent(new Event(gate)),
  owners: async (keys) => (await forwardAll('owner', keys)).map((owner) => `${Buffer.from(owner)}`),
  putNotes: async (keys) => void (await forwardAll('put', keys, noteOf)),
  hasNotes: async (keys) =>
    (await forwardAll('get', keys)).every((note, i) => noteOf(keys[i]).equals(note)),
  broadcast: (bytes) => cluster.broadcast('news', Buffer.alloc(bytes), { ordered: true }),
  echo: async (to, bytes) =>
    (await cluster.request(to, 'echo', Buffer.alloc(bytes), { timeoutMs: 60_000 })).length,
  call: (key, method, ...args) => journals.get(key)[method](...args),
  async watch(key) {
    collect(key, await journals.watch(key)).catch(({ code }) => seen.watched[key].push(code))
  },
  async sendRows(to, count, bytes) {
    const sender = cluster.orderedSender(to, 'rows', { timeoutMs: 60_000 })
    for (; seen.sent < count; seen.sent++) {
      const row = Buffer.alloc(bytes)
      row.writeUInt32BE(seen.sent)
      await sender.send(row)
    }
  },
  /** Returns the number of requests per second that are completed for keys of other members. */
  async measureRate(concurrency, ms) {
    const keys = Array.from({ length: 256 }, (_, i) => `k${i}`).filter((key) => !ring.owns(key))
    const [body, from] = [Buffer.alloc(100), performance.now()]
    let count = 0
    const callRepeatedly = async () => {
      while (performance.now() < from + ms)
        await ring.forward('owner', keys[count++ % keys.length], body)
    }
    await Promise.all(Array.from({ length: concurrency }, callRepeatedly))
    return (1_000 * count) / (performance.now() - from)
  },
  leave: () => cluster.leave(),
}

serveCommands((command, args) => commands[command](...args))
// Only the cluster keeps this process running, so a leave must let it exit.
process.channel.unref()
