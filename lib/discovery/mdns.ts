import { createRequire } from 'node:module'
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { endpointOf, splitEndpoint, type Endpoint } from '../base/endpoint.js'
import { GyreError } from '../base/error.js'
import type { Discovery, Found } from './discovery.js'

/** Time-out of the members of the network. */
const RESPONSE_WINDOW_MS = 300
const TTL_SECONDS = 10
/** Addresses that are taken from one look-up: anybody on the network can answer. */
const MAX_ENDPOINTS = 100

// The part of the package multicast-dns that we use: it has no types.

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
 * Members in one local network, which ask each other for their addresses by multicast DNS (RFC 6762): each
 * answers for the service `NAME._gyre._udp.local`. Needs the package multicast-dns, an optional peer of gyre.
 * @param load for tests: finds the package
 * @throws GyreError `BAD_ENDPOINT` if `name` is not a valid label of a domain name
 */
export function mdnsSeeds(name: string, load: () => MulticastDns = loadPackage): Discovery {
  if (!/^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/.test(name)) {
    const sentence = `expected mdns:NAME, a label of a domain name, got ${JSON.stringify(name)}`
    throw new GyreError('BAD_ENDPOINT', sentence)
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
        const sentence = `seed mdns:${name}: ${(cause as Error).message}`
        return { endpoints: [], failures: [new GyreError('SEED_UNRESOLVED', sentence, { cause })] }
      }
    },
    announce(self): () => void {
      try {
        announced = open(load, splitEndpoint(self).ip)
      } catch {
        // `find` tells why.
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

/** Asks the network of this address if this machine has it, else the network that the system chooses. */
function open(load: () => MulticastDns, ip: string = ''): Multicast {
  const own = Object.values(networkInterfaces()).flat()
  const isOurs = own.some((one) => one?.address === ip && one.family === 'IPv4')
  const multicast = load()({
    bind: '0.0.0.0',
    interface: isOurs ? ip : ip === '::1' ? '127.0.0.1' : undefined,
  })
  // What fails is told by `query`; packets of others that cannot be read are ignored.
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
