import { createRequire } from 'node:module'
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { endpointOf, splitEndpoint, type Endpoint } from '../../base/endpoint.js'
import { GyreError } from '../../base/error.js'
import { type Discovery, type Found, emptyAnswer } from './discovery.js'

/** How long to collect responses after sending a multicast query. */
const RESPONSE_WINDOW_MS = 300
const TTL_SECONDS = 10
/**
 * Maximum number of endpoints accepted from one lookup, because any host on the network can
 * respond.
 */
const MAX_ENDPOINTS = 100

// The multicast-dns package has no type declarations, so these types describe the part that gyre
// uses.

interface MdnsRecord {
  readonly name: string
  readonly type: string
  readonly ttl?: number
  readonly data?: unknown
}

interface MdnsResponse {
  readonly answers: readonly MdnsRecord[]
  readonly additionals: readonly MdnsRecord[]
}

interface Multicast {
  on(event: 'query', listener: (query: { readonly questions: readonly MdnsRecord[] }) => void): this
  on(event: 'response', listener: (response: MdnsResponse) => void): this
  on(event: 'error' | 'warning', listener: (error: Error) => void): this
  removeListener(event: string, listener: unknown): this
  query(name: string, type: string, done: (error?: Error | null) => void): void
  respond(answers: MdnsResponse): void
  destroy(): void
}

type MulticastDns = (options: {
  readonly bind: string
  readonly interface?: string | undefined
}) => Multicast

/**
 * Creates a discovery source that finds members on the local network by multicast DNS (RFC 6762).
 * Each member responds to queries for `NAME._gyre._udp.local`. This requires the optional peer
 * dependency multicast-dns.
 * @param load Loads the package. Tests replace it.
 * @throws GyreError `BAD_ENDPOINT` if `name` is not a valid DNS label
 */
export function mdnsSeeds(name: string, load: () => MulticastDns = loadPackage): Discovery {
  if (!/^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/.test(name)) {
    const description = `expected mdns:NAME, where NAME is a valid DNS label, got ${JSON.stringify(name)}`
    throw new GyreError('BAD_ENDPOINT', description)
  }
  const service = `${name}._gyre._udp.local`
  let announced: Multicast | undefined
  return {
    async find(): Promise<Found> {
      try {
        if (announced !== undefined)
          return { endpoints: await queryPeers(announced, service), failures: [] }
        const multicast = open(load)
        const asked = queryPeers(multicast, service).finally(() => multicast.destroy())
        return { endpoints: await asked, failures: [] }
      } catch (cause) {
        return emptyAnswer(`mdns:${name}`, (cause as Error).message, { cause })
      }
    },
    announce(self): () => void {
      try {
        announced = open(load, splitEndpoint(self).ip)
      } catch {
        // Ignore the error here, because the next `find` fails in the same way and reports it.
        return () => {}
      }
      const multicast = announced
      multicast.on('query', ({ questions }) => {
        if (questions.some((one) => one.name === service)) multicast.respond(records(service, self))
      })
      return () => {
        announced = undefined
        multicast.destroy()
      }
    },
  }
}

/**
 * Opens a multicast socket on the interface that has the address `ip`, or on the default interface
 * if there is no such interface.
 */
function open(load: () => MulticastDns, ip: string = ''): Multicast {
  const own = Object.values(networkInterfaces()).flat()
  const isOurs = own.some((one) => one?.address === ip && one.family === 'IPv4')
  const multicast = load()({
    bind: '0.0.0.0',
    interface: isOurs ? ip : ip === '::1' ? '127.0.0.1' : undefined,
  })
  // Ignore `error` and `warning` events. Send errors are reported through the `query` callback, and
  // malformed packets from other hosts are harmless.
  return multicast.on('error', () => {}).on('warning', () => {})
}

async function queryPeers(multicast: Multicast, service: string): Promise<Endpoint[]> {
  const found = new Set<Endpoint>()
  const onResponse = ({ answers, additionals }: MdnsResponse): void => {
    for (const one of answers) {
      if (one.name !== service || one.type !== 'SRV') continue
      const { port, target } = one.data as { readonly port: number; readonly target: string }
      for (const { name, data } of additionals) {
        const isAddress = name === target && isIP(String(data)) !== 0
        if (isAddress && port > 0 && found.size < MAX_ENDPOINTS)
          found.add(endpointOf(String(data), port))
      }
    }
  }
  multicast.on('response', onResponse)
  try {
    await new Promise<void>((resolve, reject) => {
      multicast.query(service, 'SRV', (error) => (error ? reject(error) : resolve()))
    })
    await sleep(RESPONSE_WINDOW_MS)
  } finally {
    multicast.removeListener('response', onResponse)
  }
  return [...found]
}

function records(service: string, self: Endpoint): MdnsResponse {
  const { ip, port } = splitEndpoint(self)
  const target = `gyre-${ip.replaceAll(/[^0-9a-f]/g, '-')}.local`
  const [name, ttl] = [target, TTL_SECONDS]
  return {
    answers: [{ name: service, type: 'SRV', ttl, data: { port, target } }],
    additionals: [{ name, type: isIP(ip) === 6 ? 'AAAA' : 'A', ttl, data: ip }],
  }
}

function loadPackage(): MulticastDns {
  return createRequire(import.meta.url)('multicast-dns') as MulticastDns
}
