import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import type { EntityStore } from '../../../../lib/entities/index.js'
import type { Cluster, ClusterRing } from '../../../../lib/index.js'
import { range } from '../slow-code.js'
import { gyre } from './checkout.js'

// The columns of the table. Each kind serves the same two lanes in the way that the manual advises.

/** Long requests have a route, an HTTP method or a cache of their own. */
export type Lane = 'quick' | 'long'
export type Handler = (lane: Lane, key: string) => Promise<Uint8Array>
/** Resolves with the handler's response, and rejects with an error that has a `code`. */
export type Send = (lane: Lane, key: string) => Promise<Uint8Array>

export interface Job {
  readonly key: string
  run(handler: Handler): Promise<void>
}

export interface Setup {
  readonly cluster: Cluster
  readonly ring: ClusterRing
  readonly store: EntityStore
  /** The timeout of long requests, unless the ring sets `slowestMs`. */
  readonly timeoutMs: number | undefined
  /** The queue that all workers share. */
  readonly jobs: Set<Job>
}

export interface Kind {
  /** Registers the handler on a member. Absent if no rule applies. */
  serve?(setup: Setup, handler: Handler): Send | Promise<Send>
  /** Sends requests without a handler. If absent, such a member passes its requests to a member that serves. */
  connect?(setup: Setup): Send
  /** Why a rule cannot apply, by the rule's subject or for `all` rules. */
  readonly exemptions?: Readonly<Record<string, string>>
}

/** The keys for which `eachKey` has workers. */
export const KEYS = range(24).map((index) => `key-${index}`)

const LANES: readonly Lane[] = ['quick', 'long']
const METHODS = { quick: 'POST', long: 'PUT' }
const BYTES = { encode: (bytes) => bytes, decode: (bytes) => bytes }
const POLL_MS = 250

const laneOf = (method): Lane => (method === METHODS.long ? 'long' : 'quick')

async function bodyOf(response: Response): Promise<Uint8Array> {
  const body = await response.bytes()
  if (!response.ok) throw Object.assign(new Error('the request failed'), { code: response.status })
  return body
}

function forward({ ring, timeoutMs }: Setup): Send {
  return (lane, key) => ring.forward(lane, key, Buffer.of(), lane === 'long' ? { timeoutMs } : {})
}

function serveRoutes(setup: Setup, handler: Handler): Send {
  for (const lane of LANES) setup.ring.handle(lane, ({ key }) => handler(lane, String(key)))
  return forward(setup)
}

const listenerOf = (handler: Handler) => async (request, response) =>
  void response.end(await handler(laneOf(request.method), request.url.slice(1)))

function fetchFrom({ cluster }: Setup): Send {
  return async (lane, key) =>
    bodyOf(await fetch(`http://${cluster.id}:8080/${key}`, { method: METHODS[lane] }))
}

function enqueue({ jobs }: Setup): Send {
  return (lane, key) =>
    new Promise((resolve) => jobs.add({ key, run: (handler) => handler(lane, key).then(resolve) }))
}

/** A worker finishes its current job before it obeys its signal. */
async function work({ jobs }: Setup, handler: Handler, signal: AbortSignal, isOwn): Promise<void> {
  while (!signal.aborted) {
    const job = jobs.values().find(({ key }) => isOwn(key))
    await (jobs.delete(job) ? job.run(handler) : sleep(POLL_MS))
  }
}

const WORKER_EXEMPTIONS = {
  holds: 'a handoff stops a worker instead of holding back its jobs',
  overload: 'a worker takes its next job only when it has room',
  responses: 'a worker returns nothing to gyre',
}

export const KINDS: Readonly<Record<string, Kind>> = {
  routes: { serve: serveRoutes, connect: forward },

  fetchOnRing: {
    serve({ ring, timeoutMs }, handler) {
      const keyOf = ({ url }) => new URL(url).pathname.slice(1)
      const routed = gyre.fetchOnRing(ring, { keyOf, timeoutMs }, async (request) => {
        return new Response(await handler(laneOf(request.method), keyOf(request)))
      })
      return async (lane, key) =>
        bodyOf(await routed(new Request(`http://service/${key}`, { method: METHODS[lane] })))
    },
  },

  httpOnRing: {
    serve(setup, handler) {
      const options = { keyOf: gyre.pathPart(1) }
      createServer(gyre.httpOnRing(setup.ring, options, listenerOf(handler))).listen(8080)
      return fetchFrom(setup)
    },
  },

  sidecar: {
    async serve(setup, handler) {
      const { cluster, ring } = setup
      createServer(listenerOf(handler)).listen(3000)
      const addresses = { url: 'http://127.0.0.1:3000', listen: '0.0.0.0:8080' }
      const routing = { ring: ring.name, slots: ring.slots, keyOf: gyre.pathPart(1) }
      await gyre.Sidecar.start({ cluster }, { ...addresses, ...routing, weight: 1 })
      return fetchFrom(setup)
    },
    exemptions: { generation: 'the agent has no setting for the generation of its ring' },
  },

  'Socket.IO': {
    exemptions: { all: 'the adapter opens no ring, and each server has its own sockets' },
  },

  cache: {
    serve({ ring }, handler) {
      const options = { codec: BYTES, ttlMs: 1, copyMs: 0 }
      const [quick, long] = LANES.map((name) =>
        gyre.cacheOnRing(ring, { ...options, name, load: (key) => handler(name, key) }),
      )
      return (lane, key) => (lane === 'long' ? long : quick).get(key)
    },
  },

  'live objects': {
    serve(setup, handler) {
      const objects = gyre.objectsOnRing(setup.ring, { open: () => ({}), close() {} })
      return serveRoutes(setup, (lane, key) => objects.use(key, () => handler(lane, key)))
    },
    connect: forward,
    exemptions: { responses: "`use` returns its result to a route's handler, not to gyre" },
  },

  'stored objects': {
    serve(setup, handler) {
      const { cluster, ring, store } = setup
      const hooks = { open: () => ({ calls: 0 }), snapshot: ({ calls }) => calls }
      const objects = gyre.storedObjects(cluster, ring.name, { store, ...hooks })
      return serveRoutes(setup, (lane, key) =>
        objects.use(key, (object) => (object.calls++, handler(lane, key))),
      )
    },
    connect: forward,
    exemptions: { responses: "`use` returns its result to a route's handler, not to gyre" },
  },

  each: {
    serve(setup, handler) {
      const { ring } = setup
      ring.each(({ slot, signal }) =>
        work(setup, handler, signal, (key) => ring.slotOf(key) === slot),
      )
      return enqueue(setup)
    },
    connect: enqueue,
    exemptions: WORKER_EXEMPTIONS,
  },

  eachKey: {
    serve(setup, handler) {
      const worker = (own) => work(setup, handler, own.signal, (key) => key === own.key)
      setup.ring.eachKey(worker).set(KEYS)
      return enqueue(setup)
    },
    connect: enqueue,
    exemptions: WORKER_EXEMPTIONS,
  },
}
