import type { LookupAddress } from 'node:dns'
import { Resolver, lookup } from 'node:dns/promises'
import { readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { onAbort } from '../../base/abort-listeners.js'
import { attempt } from '../../base/attempt.js'
import { type Endpoint, endpointOf, parseEndpoint, splitEndpoint } from '../../base/endpoint.js'
import { GyreError, describeSystemError } from '../../base/error.js'
import { type Discovery, type Found, emptyAnswer } from './discovery.js'
import { hostSeedError } from './seed-errors.js'

/** The port used for a seed that does not specify one. */
const DEFAULT_PORT = 7_946

/** Appends the default port to a host name or IP address that has no port. */
export function withDefaultPort(seed: string): string {
  // Most seeds have a port. They skip `isIP`, whose first call takes milliseconds.
  if (/^[^:]*:\d+$/.test(seed)) return seed
  if (isIP(seed) === 6) return `[${seed}]:${DEFAULT_PORT}`
  const isHost = isIP(seed) === 4 || (/^[a-z0-9_.-]+$/i.test(seed) && /[a-z]/i.test(seed))
  return isHost || /^\[.*\]$/.test(seed) ? `${seed}:${DEFAULT_PORT}` : seed
}

/** The host and port of a seed, before name resolution. */
export interface Host {
  /** An IP address or a host name. */
  readonly host: string
  readonly port: number
  /** The file and line from which the seed was read, for error messages. */
  readonly location?: string
}

/**
 * Parses a seed of the form `host:port`.
 * @throws GyreError `BAD_ENDPOINT`
 */
export function parseHost(text: string): Host {
  const [, name, digits] = /^([a-z0-9_](?:[a-z0-9_.-]*[a-z0-9_])?\.?):(\d{1,5})$/i.exec(text) ?? []
  const port = Number(digits)
  const isName = name !== undefined && isIP(name) === 0 && !/^[\d.]+$/.test(name)
  if (isName && port > 0 && port <= 65_535) return { host: name, port }
  // The error of `parseEndpoint` would suggest that a seed cannot have a host name.
  const seed = attempt(() => splitEndpoint(parseEndpoint(text)))
  if (seed !== undefined && seed.port > 0) return { host: seed.ip, port: seed.port }
  throw hostSeedError(text)
}

/**
 * Creates a discovery source for a fixed list of hosts. Every `find` resolves each name to all of
 * its addresses.
 */
export function staticSeeds(list: readonly Host[]): Discovery {
  return { find: () => resolveAll(list) }
}

/**
 * Resolves hosts to all of their IPv4 and IPv6 addresses. A name without an address is reported as
 * a failure.
 */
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
    // If the seed came from a file, identify it by file name and line number. Quoting the seed
    // could reveal a secret in that file.
    throw unresolvedError(place ?? `${host}:${port}`, cause)
  }
}

/** How long to wait for the system resolver before also querying the DNS servers directly. */
const SYSTEM_RESOLVER_WAIT_MS = 1_000

const HOSTS_FILE =
  process.platform === 'win32'
    ? `${process.env.SystemRoot}\\System32\\drivers\\etc\\hosts`
    : '/etc/hosts'

/**
 * Returns the addresses that a hosts file lists for a name. The file is read synchronously, because
 * the thread pool may be the reason for the slow lookup.
 */
function listedAddresses(host: string, path: string): string[] {
  const normalise = (name: string): string => name.toLowerCase().replace(/\.$/, '')
  const text = attempt(() => readFileSync(path, 'utf8')) ?? ''
  return text
    .split('\n')
    .map((line) => line.replace(/#.*/, '').trim().split(/\s+/))
    .filter(
      ([address, ...names]) => isIP(address) && names.map(normalise).includes(normalise(host)),
    )
    .map(([address]) => address)
}

/**
 * Resolves a host name with the system resolver, which honours hosts files and search domains. The
 * system resolver handles only two names at a time, so two hanging lookups would block all others.
 * After one second, this function therefore also reads the hosts file, and queries the DNS servers
 * directly for a name that the file does not list.
 */
export async function resolveHost(
  host: string,
  systemLookup: (
    host: string,
    options: { readonly all: true },
  ) => Promise<LookupAddress[]> = lookup,
  ResolverClass: typeof Resolver = Resolver,
  hostsFile: string = HOSTS_FILE,
): Promise<string[]> {
  const system = systemLookup(host, { all: true }).then((all) => all.map(({ address }) => address))
  const fallbackTimer = new AbortController()
  const direct = sleep(SYSTEM_RESOLVER_WAIT_MS, undefined, { signal: fallbackTimer.signal }).then(
    async () => {
      const listed = listedAddresses(host, hostsFile)
      if (listed.length > 0) return listed
      const resolver = new ResolverClass(RESOLVER_OPTIONS)
      const all = await Promise.allSettled([resolver.resolve4(host), resolver.resolve6(host)])
      const found = all.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
      // If the direct query finds nothing, keep waiting for the system resolver.
      return found.length > 0 ? found : system
    },
  )
  const stopped = direct.catch(() => system)
  return Promise.race([system, stopped]).finally(() => fallbackTimer.abort())
}

function unresolvedError(seed: string, cause: unknown): GyreError {
  return new GyreError('SEED_UNRESOLVED', `seed ${seed}: ${describeSystemError(cause)}`, { cause })
}

const NO_SERVICE = 'the SRV records do not list any available targets'
/** Timeout and number of attempts for direct DNS queries. */
const RESOLVER_OPTIONS = { timeout: 2_000, tries: 2 }

/**
 * Creates a discovery source that looks up DNS SRV records (RFC 2782) on every `find`. The resolver
 * applies no search domains to `name`. Each record costs one more lookup, in the same queue as the
 * application's lookups, so this source suits only a few dozen members.
 * @throws GyreError `BAD_ENDPOINT` if the domain name is invalid
 */
export function srvSeeds(
  name: string,
  ResolverClass: typeof Resolver = Resolver,
  stopped?: AbortSignal,
): Discovery {
  if (!/^[a-z0-9_](?:[a-z0-9_.-]*[a-z0-9_])?\.?$/i.test(name)) {
    throw new GyreError('BAD_ENDPOINT', `expected srv:NAME, got ${JSON.stringify(`srv:${name}`)}`)
  }
  return {
    async find(): Promise<Found> {
      try {
        // Create a resolver for each lookup, so that it uses the current DNS servers even if the
        // process started before the network was configured.
        const resolver = new ResolverClass(RESOLVER_OPTIONS)
        stopped?.throwIfAborted()
        const stopListening = stopped && onAbort(stopped, () => resolver.cancel())
        const records = await resolver.resolveSrv(name).finally(stopListening)
        // A target of `.` means that the service is not available (RFC 2782). Node reports that
        // target as an empty name.
        const services = records.filter(({ name: host, port }) => /[^.]/.test(host) && port > 0)
        if (services.length === 0) return emptyAnswer(`srv:${name}`, NO_SERVICE)
        return await resolveAll(services.map(({ name: host, port }) => ({ host, port })))
      } catch (cause) {
        return { endpoints: [], failures: [unresolvedError(`srv:${name}`, cause)] }
      }
    },
  }
}
