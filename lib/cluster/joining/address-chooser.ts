import { onAbort } from '../../base/abort-listeners.js'
import { Backoff } from '../../base/backoff.js'
import {
  type Endpoint,
  endpointOf,
  isLoopback,
  isWildcard,
  splitEndpoint,
} from '../../base/endpoint.js'
import { OptionError, describeSystemError } from '../../base/error.js'
import type { Found } from '../../membership/discovery/index.js'
import { type Runtime, waitAtMost } from '../../runtime/index.js'
import { NetworkAllowlist } from '../../network/transport/index.js'
import type { AddressOption } from './address-option.js'
import type { Settings } from './cluster-options.js'
import { type HostNetwork, type LocalAddress, systemNetwork } from './host-network.js'

/** The initial and maximum delay between attempts to choose an address. */
const RETRY_DELAY_MS = 100
const MAX_RETRY_DELAY_MS = 1_000
/** The number of seeds whose route is looked up. Each lookup briefly opens a socket. */
const MAX_ROUTED_SEEDS = 32

type Family = 4 | 6

const WILDCARDS = { 4: '0.0.0.0', 6: '::' }
const LOOPBACKS = { 4: '127.0.0.1', 6: '::1' }

type ChooserSettings = Pick<
  Settings,
  'bind' | 'discovery' | 'hasSeeds' | 'seedsCanBeStale' | 'joinTimeoutMs'
> &
  Partial<Pick<Settings, 'advertise' | 'transport' | 'signal'>>

/** The reason why an attempt could not choose an address. */
interface Undecided {
  readonly problem: string
  /** Whether a later attempt may succeed, because DNS or the network may not be ready yet. */
  readonly isTemporary: boolean
}

/**
 * Turns the `bind` and `advertise` options into IP addresses. If an option matches several
 * addresses, the seeds decide between them. The choice is made once, before the member joins.
 */
export class AddressChooser {
  private readonly settings: ChooserSettings
  private readonly runtime: Runtime
  private readonly warn: ((message: string) => void) | undefined
  private readonly network: HostNetwork
  private readonly endsAt: number
  /** The IP address to advertise, if it had to be chosen before binding. */
  private advertisedIp: string | undefined

  /** `warn` is called when the first attempt to choose an address has to be repeated. */
  constructor(
    settings: ChooserSettings,
    runtime: Runtime,
    warn?: (message: string) => void,
    network: HostNetwork = systemNetwork,
  ) {
    this.warn = warn
    this.settings = settings
    this.runtime = runtime
    this.network = network
    this.endsAt = runtime.now() + settings.joinTimeoutMs
  }

  /**
   * Returns the endpoint to listen on.
   * @throws GyreError `BAD_OPTION` if no address or more than one address matches
   */
  async toBind(): Promise<Endpoint> {
    const { bind, advertise, transport } = this.settings
    if (bind.kind !== 'ip') return endpointOf(await this.choose(bind, [4, 6]), bind.port)
    if (bind.host !== '::' || transport !== undefined) return endpointOf(bind.host, bind.port)
    // A member's sockets use one address family, so `[::]` follows the advertised address.
    this.advertisedIp = await this.choose(advertise ?? bind, [6, 4])
    return endpointOf(WILDCARDS[familyOf(this.advertisedIp)], bind.port)
  }

  /**
   * Returns the endpoint to advertise, given the endpoint of the open transport.
   * @throws GyreError `BAD_OPTION` if no address or more than one address matches
   */
  async toAdvertise(bound: Endpoint): Promise<Endpoint> {
    const { ip, port } = splitEndpoint(bound)
    const wanted = this.settings.advertise ?? { option: 'bind', kind: 'ip', host: ip, port }
    const chosen = this.advertisedIp ?? (await this.choose(wanted, [familyOf(ip)]))
    return endpointOf(chosen, wanted.port === 0 ? port : wanted.port)
  }

  /** Chooses an address of one of the `families`, which are listed in order of preference. */
  private async choose(wanted: AddressOption, families: readonly Family[]): Promise<string> {
    if (wanted.kind === 'ip' && !isWildcard(wanted.host)) return wanted.host
    const attempt = (): Promise<string | Undecided> =>
      wanted.kind === 'ip' ? this.forWildcard(families) : this.forNameOrNetwork(wanted, families)
    const backoff = new Backoff(RETRY_DELAY_MS, MAX_RETRY_DELAY_MS)
    let result = await attempt()
    for (let isFirst = true; typeof result !== 'string'; isFirst = false) {
      const error = new OptionError(wanted.option, result.problem)
      const remainingMs = this.endsAt - this.runtime.now()
      if (!result.isTemporary || remainingMs <= 0) throw error
      this.settings.signal?.throwIfAborted()
      if (isFirst) this.warn?.(`retrying for up to ${remainingMs} ms: ${error.message}`)
      await this.pause(Math.min(backoff.next(), remainingMs))
      result = await attempt()
    }
    return result
  }

  /** Waits between two attempts, and throws as soon as the join is aborted. */
  private async pause(ms: number): Promise<void> {
    const { signal } = this.settings
    const { promise: aborted, resolve } = Promise.withResolvers<void>()
    const stopListening = signal && onAbort(signal, resolve)
    await waitAtMost(this.runtime, ms, aborted)
    stopListening?.()
    signal?.throwIfAborted()
  }

  private async forWildcard(families: readonly Family[]): Promise<string | Undecided> {
    const { bind, hasSeeds, seedsCanBeStale, discovery } = this.settings
    const found = await discovery.find()
    const remote = found.endpoints.filter((seed) => !isLoopback(seed))
    const isIncomplete = hasSeeds && (found.endpoints.length === 0 || found.failures.length > 0)
    const shared = families.filter((family) => {
      return remote.length === 0 || remote.some((seed) => familyOf(ipOf(seed)) === family)
    })
    if (shared.length === 0) {
      const other = endpointOf(WILDCARDS[familyOf(ipOf(remote[0]))], bind.port)
      const problem = `this member listens only on IPv${families[0]}, but its seeds, such as ${remote[0]}, use the other address family; bind to ${other} instead`
      return { problem, isTemporary: isIncomplete }
    }
    const ips = this.network.addresses().map(({ ip }) => ip)
    const candidates = inFamilies(ips, shared).filter((ip) => rankOf(ip) === ROUTABLE)
    const reaching = await this.reachingSeeds(candidates, remote, shared)
    if (reaching.length === 1) return reaching[0]
    if (found.ownIp !== undefined && candidates.includes(found.ownIp)) return found.ownIp
    if (remote.length === 0 && !isIncomplete) {
      // A loopback seed with this member's port is the member itself, and says nothing about its
      // peers. On Debian, for example, the machine's own name resolves to 127.0.1.1.
      const peers = found.endpoints.filter((seed) => splitEndpoint(seed).port !== bind.port)
      const [peer] = inFamilies(peers.map(ipOf), families)
      if (peer !== undefined) return LOOPBACKS[familyOf(peer)]
      if (candidates.length === 0) return LOOPBACKS[families[0]]
    }
    if (candidates.length === 1) return candidates[0]
    if (candidates.length === 0) {
      const problem = `this machine has no address that other hosts can reach; check its network interfaces, or set advertise (--advertise)`
      return { problem, isTemporary: true }
    }
    const problem = this.ambiguity('the wildcard address', candidates, found)
    return { problem, isTemporary: isIncomplete || seedsCanBeStale }
  }

  private async forNameOrNetwork(
    wanted: AddressOption,
    families: readonly Family[],
  ): Promise<string | Undecided> {
    const local = this.network.addresses()
    const matching = await this.matching(wanted, local)
    if ('problem' in matching) return matching
    const usable = inFamilies(matching, families).filter((ip) => rankOf(ip) !== UNUSABLE)
    const bestRank = Math.min(...usable.map(rankOf))
    const candidates = usable.filter((ip) => rankOf(ip) === bestRank)
    if (candidates.length === 1) return candidates[0]
    const name = JSON.stringify(wanted.host)
    if (candidates.length === 0) {
      const family = families.length === 1 ? ` IPv${families[0]}` : ''
      const problem = `${name} does not match any usable${family} address of this machine; ${inventory(local)}`
      return { problem, isTemporary: mayAppearLater(wanted, local) }
    }
    const found = await this.settings.discovery.find()
    const reaching = await this.reachingSeeds(candidates, found.endpoints, families)
    if (reaching.length === 1) return reaching[0]
    if (found.ownIp !== undefined && candidates.includes(found.ownIp)) return found.ownIp
    // While a seed does not resolve, its address family is unknown. A member that guessed the family
    // could end up on a different one than the members that start later.
    const isIncomplete = found.failures.length > 0 && bestRank !== LOOPBACK
    const preferred = firstFamily(candidates, families)
    if (preferred.length === 1 && !isIncomplete) return preferred[0]
    const isTemporary = isIncomplete || this.settings.seedsCanBeStale
    return { problem: this.ambiguity(name, candidates, found), isTemporary }
  }

  /** Returns the addresses that a network, an interface name or a host name stands for. */
  private async matching(
    wanted: AddressOption,
    local: readonly LocalAddress[],
  ): Promise<readonly string[] | Undecided> {
    const { option, kind, host } = wanted
    const ips = local.map(({ ip }) => ip)
    if (kind === 'network') {
      const network = new NetworkAllowlist([host])
      return ips.filter((ip) => network.has(ip))
    }
    const onInterface = local.filter(({ interfaceName }) => interfaceName === host)
    if (onInterface.length > 0) return onInterface.map(({ ip }) => ip)
    try {
      const resolved = await this.network.resolve(host)
      // A name for all copies of a service also resolves to the addresses of the other hosts.
      const own = resolved.filter((ip) => ips.includes(ip) || rankOf(ip) === LOOPBACK)
      // Behind NAT, the advertised address does not belong to this machine.
      return own.length === 0 && option === 'advertise' ? resolved : own
    } catch (error) {
      const problem = `${JSON.stringify(host)} is neither an interface that is up nor a host name that resolves: ${describeSystemError(error)}; ${inventory(local)}`
      return { problem, isTemporary: mayAppearLater(wanted, local) }
    }
  }

  /** Returns the candidates from which this machine reaches the seeds. */
  private async reachingSeeds(
    candidates: readonly string[],
    seeds: readonly Endpoint[],
    families: readonly Family[],
  ): Promise<readonly string[]> {
    // If the seeds include an address of this machine, the other members will look for this member
    // there. If they include several, sorting makes all hosts choose the same network.
    const listed = candidates.filter((ip) => seeds.some((seed) => ipOf(seed) === ip))
    if (listed.length > 0) return firstFamily(listed, families).toSorted().slice(0, 1)
    const routed = families.flatMap((family) => {
      return seeds.filter((seed) => familyOf(ipOf(seed)) === family).slice(0, MAX_ROUTED_SEEDS)
    })
    const sources = await Promise.all(routed.map((seed) => this.network.sourceFor(seed)))
    const reaching = candidates.filter((ip) => sources.includes(ip))
    return firstFamily(reaching, families)
  }

  private ambiguity(what: string, candidates: readonly string[], { failures }: Found): string {
    const local = this.network.addresses()
    const listed = candidates.map((ip) => {
      const own = local.find((one) => one.ip === ip)
      return own === undefined ? ip : describe(own)
    })
    const why = this.settings.hasSeeds
      ? (failures[0]?.message ?? 'the seeds do not single out one of them')
      : 'there are no seeds to decide between them'
    return `cannot choose this member's address, because ${what} matches ${listed.join(', ')} (${why}); specify one of these addresses, its interface or its network`
  }
}

// The kinds of address, from the most to the least suitable for a member.
const ROUTABLE = 0
const LINK_LOCAL = 1
const LOOPBACK = 2
/** An IPv6 link-local address needs a zone id, which has no meaning on other hosts. */
const UNUSABLE = 3

function rankOf(ip: string): number {
  if (/^fe[89ab].:/i.test(ip)) return UNUSABLE
  if (ip.startsWith('169.254.')) return LINK_LOCAL
  return isLoopback(endpointOf(ip, 0)) ? LOOPBACK : ROUTABLE
}

function ipOf(endpoint: Endpoint): string {
  return splitEndpoint(endpoint).ip
}

function familyOf(ip: string): Family {
  return ip.includes(':') ? 6 : 4
}

/** Returns the distinct addresses that belong to the `families`, in the order of the families. */
function inFamilies(ips: readonly string[], families: readonly Family[]): string[] {
  return families.flatMap((family) => [...new Set(ips)].filter((ip) => familyOf(ip) === family))
}

/** Returns the addresses of the most preferred family that has any. */
function firstFamily(ips: readonly string[], families: readonly Family[]): string[] {
  const sorted = inFamilies(ips, families)
  return sorted.filter((ip) => familyOf(ip) === familyOf(sorted[0]))
}

/**
 * Whether an option is a qualified host name, whose DNS record may be published after the process
 * has started. Any other name that matches nothing is most likely a mistake.
 */
function mayAppearLater({ kind, host }: AddressOption, local: readonly LocalAddress[]): boolean {
  return kind === 'name' && host.includes('.') && local.every((one) => one.interfaceName !== host)
}

function describe({ ip, interfaceName }: LocalAddress): string {
  return `${ip} on ${interfaceName}`
}

function inventory(local: readonly LocalAddress[]): string {
  const usable = local.filter(({ ip }) => rankOf(ip) !== UNUSABLE)
  return `choose one of ${usable.map(describe).join(', ')}`
}
