import { createServer, request as send } from 'node:http'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { httpOnRing, pathPart } from '../../../lib/adapters/http/index.js'
import type { Cluster, ClusterRing } from '../../../lib/index.js'
import { DROP, PASS, type SimulatedWorld, simulate } from '../../../sim/index.js'
import { keysOf } from '../../cluster/rings/requests.js'

const OWNER = 2
const UPGRADE = { connection: 'upgrade', upgrade: 'echo' }
/** The options of each kind of request. A `started` response sends its first byte immediately. */
const KINDS = {
  get: {},
  head: { method: 'HEAD' },
  upgrade: { headers: UPGRADE },
  put: { method: 'PUT' },
  post: { method: 'POST' },
  unsafeGet: { headers: { unsafe: '1' } },
  started: { headers: { started: '1' } },
}
const WAITING = Object.fromEntries(Object.keys(KINDS).map((kind) => [kind, 'waiting']))
const REPEATED_READS = { get: 200, head: 200, upgrade: 101 }

interface Service {
  readonly world: SimulatedWorld
  readonly clusters: Cluster[]
  readonly rings: ClusterRing[]
  readonly outcomes: Record<string, unknown>
  /** Sends a request through node 0, and records its outcome under `name`. */
  readonly ask: (name: string, options: object) => void
}

/** Sends one request of each kind to the owner's first process, which never finishes a response. */
async function withRequests(test: (service: Service) => Promise<void>): Promise<void> {
  const [clusters, rings, outcomes] = [[], [], {}]
  const program = async (node) => {
    const isStuck = node.index === OWNER && rings[OWNER] === undefined
    const cluster = (clusters[node.index] = (await node.join()).on('fault', () => {}))
    const ring = (rings[node.index] = cluster.ring('web', { slots: 16, drainMs: 500 }))
    const options = {
      keyOf: pathPart(1),
      timeoutMs: 120_000,
      idempotent: ({ method, headers }) => method !== 'POST' && !headers.unsafe,
      upgrade: (_request, socket) => {
        if (!isStuck) socket.end('HTTP/1.1 101 OK\r\nconnection: upgrade\r\nupgrade: echo\r\n\r\n')
      },
    }
    const listener = httpOnRing(ring, options, ({ headers }, response) => {
      if (headers.started) response.write('.')
      if (!isStuck) response.end()
    })
    createServer(listener).on('upgrade', listener.upgrade).listen(8080)
  }
  await simulate({ nodes: 3, seed: 1, program, faults: [] }, async (world) => {
    await world.sleep(10_000)
    const url = `http://node-0:8080/${keysOf(rings[0], `node-${OWNER}`, 1)[0]}`
    const ask: Service['ask'] = (name, options) => {
      const record = (outcome: unknown) => void (outcomes[name] = outcome)
      record('waiting')
      send(url, { ...options, agent: false })
        .on('response', (response) =>
          text(response)
            .then(
              () => response.statusCode,
              () => 'cut',
            )
            .then(record),
        )
        .on('upgrade', ({ statusCode }) => record(statusCode))
        .on('error', () => record('cut'))
        .end()
    }
    for (const [name, options] of Object.entries(KINDS)) ask(name, options)
    await world.sleep(1_000)
    await test({ world, clusters, rings, outcomes, ask })
  })
}

function dropTcp(world: SimulatedWorld, peers: number[]): void {
  const isHit = (from: number, to: number) => from === OWNER && peers.includes(to)
  world.rule({
    judge: ({ stream, source, target }) =>
      stream && (isHit(source, target) || isHit(target, source)) ? DROP : PASS,
  })
}

t.test('a quick reboot of the owner is treated as a crash', async (t) => {
  await withRequests(async ({ world, clusters, outcomes }) => {
    clusters[0].on('member', ({ state }) => t.not(state, 'faulty'))
    world.crash(OWNER)
    world.start(OWNER)
    await world.sleep(8_000)
    t.same(outcomes, { ...REPEATED_READS, put: 200, post: 502, unsafeGet: 502, started: 'cut' })
  })
})

t.test('a process that has left keeps its 30 s, even if it has a successor', async (t) => {
  await withRequests(async ({ world, clusters, outcomes }) => {
    await world.node(OWNER).run(() => clusters[OWNER].leave())
    world.crash(OWNER)
    world.start(OWNER)
    await world.sleep(25_000)
    t.has(outcomes, { get: 'waiting', post: 'waiting', started: 'waiting' })
    await world.sleep(10_000)
    t.has(outcomes, { get: 200, post: 502, started: 'cut' })
  })
})

t.test('only unsent requests and unanswered reads leave an owner without TCP', async (t) => {
  await withRequests(async ({ world, rings, outcomes, ask }) => {
    dropTcp(world, [0, 1])
    ask('unsentPost', KINDS.post)
    ask('unsentUpgrade', KINDS.upgrade)
    while (rings[OWNER].owned.length > 0) await world.sleep(100)
    // An unsent request can spend 5 s on requesting the owner's address again.
    await world.sleep(10_000)
    t.same(outcomes, { ...WAITING, ...REPEATED_READS, unsentPost: 200, unsentUpgrade: 101 })
  })
})

t.test('requests wait for an owner that has only withdrawn', async (t) => {
  await withRequests(async ({ world, rings, outcomes }) => {
    rings[OWNER].setWithdrawn(true)
    await world.sleep(20_000)
    t.same(rings[OWNER].owned, [])
    // The owner itself rejects a pending handshake when its slot moves.
    t.same(outcomes, { ...WAITING, upgrade: 503 })
  })
})

t.test('requests wait for an unreachable owner that keeps its slots', async (t) => {
  await withRequests(async ({ world, outcomes }) => {
    dropTcp(world, [0])
    await world.sleep(20_000)
    t.same(outcomes, WAITING)
  })
})

t.test('requests wait for a blocked owner whose backlog is full', async (t) => {
  await withRequests(async ({ world, rings, outcomes }) => {
    // A simulated process has no heartbeat thread that could report the block.
    rings[0].peers.wasBlockedSince = () => true
    dropTcp(world, [0])
    rings[OWNER].setWithdrawn(true)
    await world.sleep(20_000)
    t.same(outcomes, WAITING)
  })
})
