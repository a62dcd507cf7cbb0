import type { LookupAddress } from 'node:dns'
import { Resolver, lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Endpoint, endpointOf, parseEndpoint, splitEndpoint } from '../base/endpoint.js'
import { GyreError, describeSystemError } from '../base/error.js'
import type { Discovery, Found } from './discovery.js'

/** The port of a seed that has none: that of all our documents. */
const DEFAULT_PORT = 7_946

/** Adds the usual port to a host without one. */
export function withDefaultPort(seed: string): string {
  if (isIP(seed) === 6) return `[${seed}]:${DEFAULT_PORT}`
  const isHost = isIP(seed) === 4 || (/^[a-z0-9_.-]+$/i.test(seed) && /[a-z]/i.test(seed))
  return isHost || /^\[.*\]$/.test(seed) ? `${seed}:${DEFAULT_PORT}` : seed
}

/** A host and a port, as people write them. */
export interface Host {
  /** An ip address or a name. */
  readonly host: string
  readonly port: number
  /** The line of a file in which it is. */
  readonly location?: string
}

/** Reads `host:port`. @throws GyreError `BAD_ENDPOINT` */
export function parseHost(text: string): Host {
  const [, name, digits] = /^([a-z0-9_](?:[a-z0-9_.-]*[a-z0-9_])?\.?):(\d{1,5})$/i.exec(text) ?? []
  const port = Number(digits)
  const isName = name !== undefined && isIP(name) === 0 && !/^[\d.]+$/.test(name)
  if (isName && port > 0 && port <= 65_535) return { host: name, port }
  const { ip, port: seedPort } = splitEndpoint(parseEndpoint(text))
  if (seedPort > 0) return { host: ip, port: seedPort }
  throw new GyreError('BAD_ENDPOINT', `expected a seed with a port, got ${JSON.stringify(text)}`)
}

/** Seeds from a fixed list. A name is resolved for each `find`, and gives all of its addresses. */
export function staticSeeds(list: readonly Host[]): Discovery {
  return { find: () => resolveAll(list) }
}

/** Resolves hosts to all their IPv4 and IPv6 addresses; names without any are reported as failures. */
export async function resolveAll(list: readonly Host[]): Promise<Found> {
  const found = await Promise.allSettled(list.map(resolve))
  const endpoints = found.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
  const failures = found.flatMap((one) => (one.status === 'rejected' ? [one.reason] : []))
  return { endpoints: [...new Set(endpoints)], failures }
}

async function resolve({ host, port, location: place }: Host): Promise<Endpoint[]> {
  if (isIP(host) !== 0) return [endpointOf(host, port)]
  try {
    return (await resolveHost(host)).map((address) => endpointOf(address, port))
  } catch (cause) {
    // What is in a file may be a secret that was named by mistake.
    throw unresolvedError(place ?? `${host}:${port}`, cause)
  }
}

/** Time that the system has to resolve a name before the name servers are asked directly. */
const SYSTEM_RESOLVER_WAIT_MS = 1_000

/**
 * Asks the system, which knows hosts files and search lists. It resolves only two names at a time, so two
 * that no name server answers would hold up all others: after a second, the name servers are asked as well.
 */
export async function resolveHost(
  host: string,
  systemLookup: (
    host: string,
    options: { readonly all: true },
  ) => Promise<LookupAddress[]> = lookup,
  ResolverClass: typeof Resolver = Resolver,
): Promise<string[]> {
  const system = systemLookup(host, { all: true }).then((all) => all.map(({ address }) => address))
  const fallbackTimer = new AbortController()
  const direct = sleep(SYSTEM_RESOLVER_WAIT_MS, undefined, { signal: fallbackTimer.signal }).then(
    async () => {
      const resolver = new ResolverClass(RESOLVER_OPTIONS)
      const all = await Promise.allSettled([resolver.resolve4(host), resolver.resolve6(host)])
      const found = all.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
      // Without an answer the system has the last word.
      return found.length > 0 ? found : system
    },
  )
  const stopped = direct.catch(() => system)
  return Promise.race([system, stopped]).finally(() => fallbackTimer.abort())
}

function unresolvedError(seed: string, cause: unknown): GyreError {
  return new GyreError('SEED_UNRESOLVED', `seed ${seed}: ${describeSystemError(cause)}`, { cause })
}

const NO_SERVICE = 'there is no such service'
/** Time-out of a name server, and how often it is asked. */
const RESOLVER_OPTIONS = { timeout: 2_000, tries: 2 }

/**
 * Seeds from DNS service records (RFC 2782), each with a host and a port; looked up for each `find`.
 * @throws GyreError `BAD_ENDPOINT` for an invalid domain name
 */
export function srvSeeds(name: string, ResolverClass: typeof Resolver = Resolver): Discovery {
  if (!/^[a-z0-9_](?:[a-z0-9_.-]*[a-z0-9_])?\.?$/i.test(name)) {
    throw new GyreError('BAD_ENDPOINT', `expected srv:NAME, got ${JSON.stringify(`srv:${name}`)}`)
  }
  return {
    async find(): Promise<Found> {
      try {
        // A new one asks the name servers of this moment: a process may have started before the network.
        const records = await new ResolverClass(RESOLVER_OPTIONS).resolveSrv(name)
        // A target of `.` says that there is no such service: RFC 2782. Node gives it as an empty name.
        const services = records.filter(({ name: host, port }) => /[^.]/.test(host) && port > 0)
        if (services.length === 0)
          throw Object.assign(new Error('no service'), { code: NO_SERVICE })
        return await resolveAll(services.map(({ name: host, port }) => ({ host, port })))
      } catch (cause) {
        return { endpoints: [], failures: [unresolvedError(`srv:${name}`, cause)] }
      }
    },
  }
}
