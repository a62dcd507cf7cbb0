import { rejects } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import t from 'tap'
import { type Entities, Entity, EntityLog, EntityTask, entities } from '../../lib/entities/index.js'
import type { Cluster, ClusterOptions, GyreError } from '../../lib/index.js'
import { simulate, type SimulatedWorld } from '../../sim/index.js'

// Checks the tables of hard limits in docs/reference/limits.md against the code.

const UNITS: Record<string, number> = { KiB: 2 ** 10, MiB: 2 ** 20 }
const page = readFileSync(new URL('../../docs/reference/limits.md', import.meta.url), 'utf8')
const rows = [...page.matchAll(/^\| (.+?) +\| ([\d,]+) ?(\w*) +\| `([A-Z_]+)` +\|$/gm)].map(
  ([, input, digits, unit, code]) => {
    return { input, code, limit: Number(digits.replaceAll(',', '')) * (UNITS[unit] ?? 1) }
  },
)

const text = (bytes: number): string => 'é'.repeat(bytes >> 1) + 'x'.repeat(bytes & 1)
/** Returns a string whose JSON encoding has the given size. */
const jsonText = (bytes: number): string => 'x'.repeat(bytes - 2)
const list = <T>(length: number, item: (i: number) => T): T[] =>
  Array.from({ length }, (_, i) => item(i))

/** Receives the error of the latest task when the task has ended. */
let taskEnded = (_error: Error | undefined): void => {}
const produce = (_context: unknown, bytes: number, _padding?: string): string => jsonText(bytes)

class Probe extends Entity<{ probes: () => Entities<Probe> }> {
  state = ''
  log = new EntityLog(this, 'log')
  task = new EntityTask(this, 'task', produce, ({ error }) => taskEnded(error))
  start(resultBytes: number, argumentBytes = 100) {
    this.task.start(resultBytes, jsonText(argumentBytes - String(resultBytes).length))
  }
  append(bytes: number) {
    this.log.append(jsonText(bytes - 3))
  }
  openLogs(count: number) {
    for (let i = 0; i < count; i++) new EntityLog(this, `log-${i}`).append(i)
  }
  accept(_value?: unknown) {}
  store(bytes: number) {
    this.state = jsonText(bytes)
  }
  produce(bytes: number) {
    return jsonText(bytes)
  }
  fanOut(count: number) {
    for (let i = 0; i < count; i++) this.send(this.env.probes(), 'sink').accept()
  }
  async nest(depth: number): Promise<void> {
    if (depth > 0)
      await this.env
        .probes()
        .get(`level-${depth}`)
        .nest(depth - 1)
  }
}

type Check = (size: number, world: SimulatedWorld) => Promise<unknown>

const joining = (options: (size: number) => ClusterOptions): Check => {
  return (size, world) => world.node(0).join(options(size))
}

const onMember = (use: (size: number, cluster: Cluster) => unknown): Check => {
  return async (size, world) => use(size, await world.join(0))
}

/** The second member responds to `size` with as many bytes as the request's text states. */
const onPair = (use: (size: number, cluster: Cluster, peer: Cluster) => unknown): Check => {
  return async (size, world) => {
    const [cluster, peer] = await world.joinAll()
    peer.handle('sink', () => {})
    peer.handle('size', ({ body }) => Buffer.alloc(Number(Buffer.from(body).toString())))
    return use(size, cluster, peer)
  }
}

const onEntities = (use: (size: number, probes: Entities<Probe>) => unknown): Check => {
  return async (size, world) => {
    const cluster = await world.join(0)
    const store = world.node(0).store.entities
    const env = { probes: () => probes }
    const probes: Entities<Probe> = entities(cluster, 'probes', Probe, { env, store })
    return use(size, probes)
  }
}

const CHECKS: Record<string, Check> = {
  'Member id': joining((size) => ({ id: text(size) })),
  'Cluster name': joining((size) => ({ cluster: text(size) })),
  'Name of a zone, host or role': joining((size) => ({ zone: text(size) })),
  // The encoding of `meta` takes 3 bytes, and gyre's own fields take 17.
  'Encoded metadata of a member': onMember((size, cluster) =>
    cluster.setMeta(Buffer.alloc(size - 20)),
  ),
  'Encryption keys of a member': joining((size) => ({
    keys: list(size, (i) => Buffer.alloc(32, i + 1)),
  })),

  'Topic name': onMember((size, cluster) => cluster.handle(text(size), () => {})),
  'Body of a request': onPair((size, cluster, { id }) =>
    cluster.request(id, 'sink', Buffer.alloc(size)),
  ),
  'Body of a response': onPair((size, cluster, { id }) =>
    cluster.request(id, 'size', Buffer.from(`${size}`)),
  ),
  'Body of a reliable message': onPair((size, cluster, { id }) => {
    return cluster.send(id, 'sink', Buffer.alloc(size), { reliable: true })
  }),
  'Body of an ordered message': onPair(async (size, cluster, { id }) => {
    const sender = cluster.orderedSender(id, 'sink')
    await sender.send(Buffer.alloc(size))
    await sender.close()
  }),
  'Body of a broadcast': onPair((size, cluster) => cluster.broadcast('sink', Buffer.alloc(size))),
  'Key of a shared state entry': onMember((size, { state }) => state.set(text(size), Buffer.of())),
  'Shared state of a member': onMember((size, { state }) =>
    state.set('k', Buffer.alloc(size - 3 - 16)),
  ),

  'Ring name': onMember((size, cluster) => cluster.ring(text(size), { slots: 1 })),
  // The number of slots must be a power of two, so the next larger value is twice the limit.
  'Slots of a ring': onMember((size, cluster) => {
    return cluster.ring('jobs', { slots: 2 ** Math.ceil(Math.log2(size)), role: 'owner' })
  }),
  'Replicas of a slot': onMember((replicas, cluster) => cluster.ring('jobs', { replicas })),
  'Initial voters of a ring': onMember((size, cluster) => {
    return cluster.ring('jobs', { slots: 1, mode: 'majority', voters: list(size, String) })
  }),
  'All member ids in `changeVoters`': onMember(async (size, cluster) => {
    const ring = cluster.ring('jobs', { slots: 1, mode: 'majority', voters: [cluster.id] })
    const voters = list(4, (i) => `${i}`.repeat(i === 0 ? size - 300 : 100))
    // These members do not exist, so a list that is accepted ends in a timeout.
    await ring.changeVoters(voters, { timeoutMs: 100 }).catch((error: GyreError) => {
      if (error.code !== 'DEADLINE') throw error
    })
  }),
  'Routing key': onMember((size, cluster) => cluster.ring('jobs').slotOf(text(size))),
  'Body of a forwarded request': onPair(async (size, cluster, peer) => {
    peer.ring('jobs', { slots: 1 }).handle('sink', () => {})
    cluster.setTraits({ weight: 0 })
    await cluster.ring('jobs', { slots: 1 }).forward('sink', 'key', Buffer.alloc(size))
  }),
  'State of a slot': onPair(async (size, cluster, peer) => {
    // A state above the limit stays with its owner, so the ring does not settle.
    const fault = new Promise((_, reject) => cluster.on('fault', reject))
    peer.on('fault', () => {})
    let received = 0
    const open = (member: Cluster): Promise<void> => {
      const ring = member.ring('jobs', { slots: 1 })
      ring.carry({
        release: () => Buffer.alloc(size),
        acquire: (_, state) => void (received = state?.length ?? 0),
      })
      return ring.settled()
    }
    await open(cluster)
    cluster.setTraits({ weight: 0 })
    await Promise.race([fault, open(peer)])
    await peer.ring('jobs').runSlot(0, () => {})
    if (received !== size) throw new Error(`the new owner has received ${received} bytes`)
  }),

  'Entity key': onEntities((size, probes) => probes.get(text(size)).accept()),
  'State of an entity': onEntities((size, probes) => probes.get('a').store(size)),
  'Arguments of a call': onEntities((size, probes) => probes.get('a').accept(jsonText(size))),
  'Result of a call': onEntities((size, probes) => probes.get('a').produce(size)),
  'Arguments or result of a task': onEntities(async (size, probes) => {
    const ended = new Promise<Error | undefined>((resolve) => (taskEnded = resolve))
    await probes.get('a').start(size)
    const resultError = await ended
    const started = probes.get('a').start(2, size)
    if (resultError === undefined) return started
    await rejects(started, { code: (resultError as GyreError).code })
    throw resultError
  }),
  'Nesting depth of a value': onEntities((size, probes) => {
    return probes.get('a').accept(JSON.parse('['.repeat(size) + ']'.repeat(size)))
  }),
  'Messages that one turn sends': onEntities((size, probes) => probes.get('a').fanOut(size)),
  'Entries that one turn appends': onEntities((size, probes) => probes.get('a').append(size)),
  'Logs of an entity': onEntities((size, probes) => probes.get('a').openLogs(size)),
  'Depth of nested calls': onEntities((size, probes) => probes.get('a').nest(size)),
}

t.test('every hard limit on the page has a check', async (t) => {
  t.same(
    rows.map(({ input }) => input),
    Object.keys(CHECKS),
  )
})

for (const { input, limit, code } of rows) {
  t.test(`${input}: ${limit} is accepted, and a larger value fails with ${code}`, async (t) => {
    const errorAt = (size: number): Promise<GyreError | undefined> => {
      return simulate({ nodes: 2, checks: false }, (world) => {
        return CHECKS[input](size, world).then(
          () => undefined,
          (error) => error,
        )
      })
    }
    t.equal(await errorAt(limit), undefined)
    const error = await errorAt(limit + 1)
    t.equal(error?.code, code)
    t.match(error?.message.replaceAll(',', ''), `${limit}`, 'the message states the limit')
  })
}
