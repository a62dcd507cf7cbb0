// The services that are judged by their HTTP responses or their output. See service-run.js.
import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import { text as readText } from 'node:stream/consumers'
import {
  ALL,
  NODES,
  RECOVERY_MS,
  assertUnique,
  eventually,
  exitMsOf,
  request,
} from './service-run.js'

const POST = { method: 'POST' }
const printed = (world) => world.output.lines.map(({ text }) => text)

/** Reads a resource after the recovery. */
function read(world, path) {
  return eventually(world, async () => {
    const { status, text } = await request(world, 0, path)
    assert.equal(status, 200, `${path} responds with ${status} ${text}`)
    return text
  })
}

/** Node 0 is the web process. The memory store needs three workers to have a quorum without one. */
const withWorkers = (folder, ...args) => ({
  nodes: 4,
  isInMemory: true,
  fileOf: (node) =>
    node === 0 ? [`${folder}/server.js`, '--port', '3000'] : [`${folder}/worker.js`, ...args],
})

/** Every acknowledged increment counts once, and an increment with status 503 does not count. */
export const counterClients = (pathOf, countOf) => (world) => {
  const counters = Array.from({ length: 5 }, () => ({ counts: [], possible: 0 }))
  async function act(n) {
    const counter = counters[n % counters.length]
    const before = Math.max(0, ...counter.counts)
    counter.possible++
    const { ok, status, text } = await request(world, n % NODES, pathOf(n % counters.length), POST)
    if (status === 503) counter.possible--
    if (!ok) return false
    const count = countOf(text)
    assert.ok(count > before, `an increment was lost, because ${count} follows ${before}`)
    assert.ok(
      count <= counter.possible,
      `the count is ${count} after ${counter.possible} increments`,
    )
    counter.counts.push(count)
    assertUnique(counter.counts, 'two increments have the same result')
    return true
  }
  async function verify() {
    for (const n of counters.keys()) await world.until(() => act(n), RECOVERY_MS)
  }
  return { act, verify }
}

/**
 * No process handles a POST twice. Unless an owner's acknowledgement can be lost, no second process
 * handles the POST either, and status 503 means that it was not handled.
 */
export const routedClients = (canLoseAcks) => (world) => {
  const statuses = []
  async function act(n) {
    const init = { ...POST, body: `${n}` }
    const { ok, status, text } = await request(world, n % NODES, `/users/${n % 7}`, init)
    statuses[n] = status
    assert.ok([0, 200, 502, 503].includes(status), `request ${n} received ${status}`)
    if (ok) assert.equal(text, `${n}`)
    return ok
  }
  async function verify() {
    // A request that has been given up could still arrive in a retransmission.
    if (statuses.includes(503)) await world.sleep(20_000)
    const repeated = printed(world).filter((line) => line.startsWith('repeated'))
    assert.equal(repeated.length, 0, `one process ran a POST twice: ${repeated}`)
    const handled = printed(world).filter((line) => line.startsWith('handled'))
    if (!canLoseAcks) assertUnique(handled, 'a POST ran twice')
    for (const [n, status] of statuses.entries()) {
      if (status !== 200 && (status !== 503 || canLoseAcks)) continue
      assert.equal(
        handled.includes(`handled ${n}`),
        status === 200,
        `the status ${status} of request ${n} is wrong`,
      )
    }
  }
  return { act, verify }
}

export const HTTP_SERVICES = {
  httpOnRing: { file: 'test/sim/services/entries/routed.js', clients: routedClients(false) },

  'new-service': {
    file: 'examples/new-service/src/main.ts',
    env: { STORE: 'memory', CLUSTER_KEY: Buffer.alloc(32, 1).toString('base64') },
    isInMemory: true,
    clients: counterClients((key) => `/visits/${key}`, Number),
  },

  carts: {
    file: 'examples/carts/server.js',
    isInMemory: true,
    clients: counterClients(
      (key) => `/${key}/tea`,
      (text) => JSON.parse(text).tea,
    ),
  },

  prices: {
    file: 'examples/prices/server.js',
    clients(world) {
      async function priceOf(node, thing) {
        const { ok, text } = await request(world, node, `/price?thing=${thing}`)
        if (ok) assert.equal(JSON.parse(text).thing, thing)
        return ok && JSON.parse(text)
      }
      return {
        act: (n) => priceOf(n % NODES, `thing-${n % 20}`),
        verify: () =>
          eventually(world, async () => {
            const prices = await Promise.all(ALL.map((node) => priceOf(node, `new-${world.now}`)))
            assert.ok(
              prices.every((one) => one && one.loadedBy === prices[0].loadedBy),
              'a price has no single owner',
            )
          }),
      }
    },
  },

  files: {
    file: 'examples/files/server.js',
    isInMemory: true,
    intervalMs: 1_500,
    clients(world) {
      const stored = new Map()
      return {
        async act(n) {
          const body = `${n},`.repeat(n === 5 ? 150_000 : 100)
          const { ok } = await request(world, n % NODES, `/${n}`, { method: 'PUT', body })
          if (ok) stored.set(`/${n}`, body)
          return ok
        },
        async verify() {
          for (const [path, body] of stored)
            assert.ok((await read(world, path)) === body, `${path} is damaged`)
        },
      }
    },
  },

  compute: {
    file: 'examples/compute/server.js',
    isInMemory: true,
    intervalMs: 2_000,
    clients: (world) => ({
      // The job is short, so it starts just before the first process ends.
      async act(n) {
        if (n === 0) await world.sleep(exitMsOf(world.seed) - world.now - (world.seed % 50))
        const init = world.now > exitMsOf(world.seed) - 100 ? POST : {}
        return (await request(world, n % NODES, '/10000', init)).ok
      },
      verify: () =>
        eventually(world, async () => {
          const { percent, primes } = JSON.parse(await read(world, '/10000'))
          assert.deepEqual({ percent, primes }, { percent: 100, primes: 1_229 })
        }),
    }),
  },

  webhooks: {
    isInMemory: true,
    fileOf: () => [
      'examples/webhooks/server.js',
      '--port',
      '3000',
      '--receiver',
      'https://hooks.test/',
    ],
    intervalMs: 1_500,
    clients(world) {
      /** The number that the service has given each accepted event, by its body. */
      const accepted = new Map()
      const received = new Set()
      let isRegistered = false
      createServer(async (incoming, response) => {
        received.add(await readText(incoming).catch(() => undefined))
        setTimeout(() => response.end(), 200)
      }).listen(443, 'hooks.test')
      return {
        async act(n) {
          const put = { method: 'PUT', body: '/shop' }
          isRegistered ||= (await request(world, n % NODES, '/acme/endpoints/shop', put)).ok
          const init = { ...POST, body: `${n}`, headers: { 'idempotency-key': `${n}` } }
          const { ok, text } = await request(world, n % NODES, '/acme/events', init)
          return ok && accepted.set(`${n}`, JSON.parse(text).event).size > 0
        },
        async verify() {
          const expected = [...accepted.keys()].sort((a, b) => accepted.get(a) - accepted.get(b))
          await eventually(world, async () => {
            assert.deepEqual(
              [...received].filter((body) => accepted.has(body)),
              expected,
            )
          })
        },
      }
    },
  },

  'ai-chat': {
    ...withWorkers('examples/ai-chat'),
    intervalMs: 4_000,
    clients(world) {
      const streamed = new Map()
      return {
        async act(n) {
          // An answer takes 13 s, so two questions span all faults.
          if (n !== 0 && n !== 2) return (await request(world, 0, `/chat/${n}`)).ok
          const body = JSON.stringify({ id: `${n}`, messages: [{ parts: [{ text: 'Why?' }] }] })
          const headers = { 'content-type': 'application/json' }
          const { ok, text } = await request(world, 0, '/chat', { ...POST, body, headers })
          return ok && streamed.set(n, text)
        },
        async verify() {
          for (const [n, first] of streamed) {
            const events = first.includes('[DONE]') ? first : await read(world, `/chat/${n}/stream`)
            const deltas = events
              .split('reset-step')
              .at(-1)
              .matchAll(/"delta":(".*")/g)
            const answer = [...deltas].map(([, delta]) => JSON.parse(delta)).join('')
            assert.match(answer, /^You asked.*one copy\.$/)
            const history = JSON.parse(await read(world, `/chat/${n}`))
            assert.deepEqual(
              history.map(({ parts }) => parts[0].text),
              ['Why?', answer],
            )
          }
        },
      }
    },
  },

  worker: {
    fileOf: () => ['examples/worker.js'],
    clients: (world) => ({
      async act() {
        const shares = ALL.map((i) =>
          world
            .node(i)
            .output.join()
            .match(/(?<=owns )\d+/g)
            ?.at(-1),
        )
        return (
          shares.every((share) => share > 0) &&
          shares.reduce((sum, one) => sum + Number(one), 0) === 1_024
        )
      },
    }),
  },

  cron: {
    fileOf: () => ['examples/cron/scheduler.js'],
    clients: (world) => ({
      async act() {
        // A job is as late as its owner's clock, so the recovery includes correcting slow clocks.
        for (const node of world.now > 40_000 ? ALL : []) {
          const { wallOffsetSeconds } = world.processAt(node).machine.clock
          if (wallOffsetSeconds < 0) world.stepClock(node, -wallOffsetSeconds)
        }
        const runs = world.output.lines.filter(
          ({ atMs, text }) => atMs > world.now - 3_000 && text.includes('"ran"'),
        )
        return runs.length === 3 && new Set(runs.map(({ text }) => JSON.parse(text).ran)).size === 3
      },
    }),
  },
}
