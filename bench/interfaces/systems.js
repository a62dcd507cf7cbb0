// The systems that echo a payload. `serve` starts a server, and resolves with its address. `connect` resolves
// with a function for each interface, which takes the number of a key and the payload.
import { once } from 'node:events'
import { connect, createServer } from 'node:tls'
import { createBatchWriter, createSocketClient, readMessages } from '../children/forward-peer.js'
import { SHARED_KEYS, loadBuild } from '../entities/build.js'
import { freePort, waitUntil } from '../report.js'

/** Concurrent reads of one key would share a request, and the owner must be able to cache every value. */
const CACHED_KEYS = 128
const SERVER = 'server'

/** Starts a member with an async handler and the default options for each interface. */
async function joinGyre(build, id, seeds) {
  const gyre = await loadBuild(build, ['.', './cache', './entities', './http'])
  const options = { id, roles: [id], seeds, keys: SHARED_KEYS, bind: '127.0.0.1:0' }
  const cluster = await gyre.joinCluster(options)
  const ring = cluster.ring('echo', { role: SERVER })
  const echo = async ({ body }) => body
  cluster.handle('echo', echo)
  ring.handle('echo', echo)
  ring.handle('exclusive', echo, { exclusive: true })
  const route = ring.route('json')
  route.handle(echo)
  const keyOf = ({ headers }) => headers.get('key')
  const respond = async (request) => new Response(await request.bytes())
  const fetch = gyre.fetchOnRing(ring, { keyOf }, respond)
  const load = async (key) => 'x'.repeat(parseInt(key))
  const cache = gyre.cacheOnRing(ring, { load, copyMs: 0, ttlMs: 3_600_000 })
  class Echo extends gyre.Entity {
    state = {}
    echo(text) {
      return text
    }
  }
  const echoes = gyre.entities(cluster, 'echoes', Echo, { store: gyre.memoryStore() })
  return { cluster, ring, route, fetch, cache, echoes }
}

const gyre = {
  serve: async (build) => (await joinGyre(build, SERVER, [])).cluster.self.endpoint,

  async connect(build, seed) {
    const { cluster, ring, route, fetch, cache, echoes } = await joinGyre(build, 'client', [seed])
    const keys = Array.from({ length: 4_096 }, (_, index) => `key-${index}`)
    const isRemote = (key) => echoes.ring.owner(key)?.member.id === SERVER
    await waitUntil(() => keys.some(isRemote) && !keys.every(isRemote))
    await Promise.all([ring.settled(), echoes.ring.settled()])
    const remoteKeys = keys.filter(isRemote)
    const post = (key, body) =>
      new Request('http://service/', { method: 'POST', headers: { key }, body })
    return {
      Route: (at, { bytes }) => ring.forward('echo', keys[at], bytes),
      'JSON route': (at, { text }) => route.forward(keys[at], text),
      'Exclusive route': (at, { bytes }) => ring.forward('exclusive', keys[at], bytes),
      '`cluster.request`': (_, { bytes }) => cluster.request(SERVER, 'echo', bytes),
      '`fetchOnRing`': async (at, { bytes }) => (await fetch(post(keys[at], bytes))).bytes(),
      Cache: (at, { text }) => cache.get(`${text.length}/${at % CACHED_KEYS}`),
      'Entity call': (at, { text }) => echoes.get(remoteKeys[at]).echo(text),
    }
  },
}

async function createBroker(nodeID, urls) {
  const { ServiceBroker } = await import('moleculer')
  const options = { udpDiscovery: false, urls, maxPacketSize: 4_000_000 }
  return new ServiceBroker({ nodeID, logger: false, transporter: { type: 'TCP', options } })
}

const moleculer = {
  async serve() {
    const urls = [`127.0.0.1:${await freePort()}/server`, `127.0.0.1:${await freePort()}/client`]
    const broker = await createBroker(SERVER, urls)
    broker.createService({ name: 'bench', actions: { echo: async ({ params }) => params.text } })
    await broker.start()
    return urls
  },

  async connect(_build, urls) {
    const broker = await createBroker('client', urls)
    await broker.start()
    await broker.waitForServices('bench', 30_000, 20)
    return { Moleculer: (at, { text }) => broker.call('bench.echo', { key: `key-${at}`, text }) }
  },
}

const TLS = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256', ca: [] }
const psk = Buffer.from(SHARED_KEYS, 'base64')

const socket = {
  async serve() {
    const echo = (secure) => readMessages(secure.setNoDelay(), createBatchWriter(secure))
    const server = createServer({ ...TLS, pskCallback: () => psk }, echo)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return server.address().port
  },

  async connect(_build, port) {
    const identity = { pskCallback: () => ({ identity: 'bench', psk }), checkServerIdentity() {} }
    const secure = connect({ ...TLS, ...identity, host: '127.0.0.1', port })
    await once(secure.setNoDelay(), 'secureConnect')
    const { send } = createSocketClient(secure)
    return { 'TLS socket': (_, { bytes }) => send(bytes) }
  },
}

export const SYSTEMS = { gyre, moleculer, socket }
