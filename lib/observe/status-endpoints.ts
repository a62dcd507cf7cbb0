import { performance } from 'node:perf_hooks'
import { clearTimeout, setTimeout } from 'node:timers'
import { singleFlight } from '../base/single-flight.js'
import { ADMIN_ADDRESS_TOPIC } from '../base/status/admin-address.js'
import { endpointOf, parseEndpoint, splitEndpoint } from '../base/endpoint.js'
import { GyreError, badOption } from '../base/error.js'
import { describeOwner } from '../base/status/key-owner.js'
import type { Agreement, Cluster, ClusterRing, Endpoint, StatusAnswer } from '../index.js'
import type { MembershipHistory } from './membership-history.js'

/** An HTTP status code and the response content, which is either JSON data or plain text. */
export type AdminResponse = readonly [status: number, content: unknown]

/** Timeout for the service's own readiness check. */
const READY_TIMEOUT_MS = 1_000
/**
 * How long the result of a health probe is cached. Probes are not rate-limited, so without a cache
 * each probe would compute the member's full status.
 */
const HEALTH_CACHE_MS = 5_000

/** Returns whether the service is ready for requests. */
type ReadinessCheck = () => boolean | PromiseLike<boolean>

/** Produces the responses of the admin server's read-only routes. */
export class StatusEndpoints {
  private readonly cluster: Cluster
  private readonly changes: MembershipHistory
  private readonly ready: ReadinessCheck
  /** The cached body of a successful `/healthz` response, and the time at which it expires. */
  private healthy = { text: 'ok', until: 0 }

  constructor(cluster: Cluster, changes: MembershipHistory, ready: ReadinessCheck) {
    this.cluster = cluster
    this.changes = changes
    this.ready = ready
  }

  /**
   * Responds to `/healthz` and `/readyz`, and returns undefined for other paths. Probes bypass the
   * host check and the request queue.
   *
   * `/healthz` fails only for problems that restarting this process would fix. Otherwise, one
   * network fault or one failed member could cause every member to be restarted.
   */
  health(path: string): AdminResponse | Promise<AdminResponse> | undefined {
    const { id, phase, faults, self } = this.cluster
    if (path === '/healthz') {
      // Do not fail the probe if another process has taken over this member's id. A restart would
      // make the two processes evict each other repeatedly.
      if (!self.isSelf)
        return [
          200,
          `the process at ${self.endpoint} has taken over the id "${id}"; restarting the local process will not help`,
        ]
      if (phase === 'closed') return [503, 'the member has shut down']
      const lost = faults.find(({ code, member }) => code === 'ADDRESS_LOST' && member === id)
      return lost ? [503, lost.sentence] : [200, this.healthyText()]
    }
    if (path !== '/readyz') return undefined
    const { ready, reasons } = this.cluster.readiness()
    return ready ? this.readiness() : [503, reasons.join('; ')]
  }

  /**
   * Returns the body of a successful `/healthz` response. Stuck workers are mentioned in the body
   * but do not fail the probe. If they did, a database outage would cause every member to be
   * restarted.
   */
  private healthyText(): string {
    if (performance.now() >= this.healthy.until) {
      const stuck = this.cluster.status().troubles.filter(({ code }) => code === 'WORKERS_STUCK')
      const text = ['ok', ...stuck.map(({ message }) => message)].join('; ')
      this.healthy = { text, until: performance.now() + HEALTH_CACHE_MS }
    }
    return this.healthy.text
  }

  private async readiness(): Promise<AdminResponse> {
    const { promise: late, resolve } = Promise.withResolvers<false>()
    const timer = setTimeout(resolve, READY_TIMEOUT_MS, false)
    try {
      const isReady = await Promise.race([this.ready(), late])
      return isReady ? [200, 'ok'] : [503, 'the service is not ready']
    } finally {
      clearTimeout(timer)
    }
  }

  /**
   * Requests the status of every member. A member that does not respond is listed with an error.
   */
  readonly all: () => Promise<object[]> = singleFlight(() => this.fetchStatuses())

  /** Checks whether all members have the same view of the membership. */
  readonly agreement: () => Promise<Agreement> = singleFlight(() => this.cluster.agreement())

  /** Finds the admin server URLs of other members, by member id. @throws GyreError `CLOSED` */
  readonly pages: () => Promise<Record<string, string>> = singleFlight(() => this.findPages())

  private async findPages(): Promise<Readonly<Record<string, string>>> {
    const { cluster } = this
    const asked = new Set(cluster.members.slice(0, MAX_QUERIED_MEMBERS).map(({ id }) => id))
    asked.delete(cluster.id)
    const options = {
      timeoutMs: ADDRESS_QUERY_TIMEOUT_MS,
      filter: ({ id }: { readonly id: string }) => asked.has(id),
    }
    const found: [id: string, url: string][] = []
    for await (const { member, body } of cluster.query(
      ADMIN_ADDRESS_TOPIC,
      new Uint8Array(0),
      options,
    )) {
      const at = cluster.member(member)?.endpoint
      const url = body && at && urlOf(String(Buffer.from(body)), at, cluster.self.endpoint)
      if (url !== undefined) found.push([member, url])
    }
    return Object.fromEntries(found)
  }

  /**
   * Responds to `/rings/NAME/owner?key=KEY`, which may need another member. Resolves with undefined for
   * other requests.
   * @throws GyreError, or a URIError for a malformed path
   */
  async owner({ pathname, searchParams }: URL): Promise<AdminResponse | undefined> {
    const [, ring, what] = /^\/rings\/([^/]*)\/([^/]*)\/?$/.exec(pathname) ?? []
    const key = searchParams.get('key')
    if (what !== 'owner' || key === null) return undefined
    const name = decodeURIComponent(ring)
    const owners = await this.cluster.findOwners(name, key)
    if (owners === undefined) return [404, `no live member has opened ring "${name}"`]
    return owners.owner === undefined ? [503, describeOwner(owners)] : [200, owners]
  }

  /**
   * Responds to a route that needs only local data. `isTrusted` is true if the request carries the
   * admin token.
   * @throws GyreError `BAD_OPTION`, or a URIError for a malformed path
   */
  read({ pathname, searchParams }: URL, isTrusted: boolean): AdminResponse {
    const { cluster } = this
    const [, first, second = '', third] = pathname.split('/').map(decodeURIComponent)
    if (first === 'status') return [200, cluster.status()]
    if (first === 'changes') {
      return [200, this.changes.after(Number(searchParams.get('after')))]
    }
    if (first === 'members') return [200, cluster.status().members]
    if (first === 'explain') return [200, cluster.explain(second === '' ? cluster.id : second)]
    if (first === 'state') return [200, this.state(isTrusted)]
    if (first === 'rings') return this.ring(second, third, searchParams)
    return [404, 'not found']
  }

  /**
   * Returns the shared state by member and key. Untrusted clients get only the size of each value.
   */
  private state(isTrusted: boolean): object {
    const { members, state } = this.cluster
    const toJson = (value: Uint8Array): object =>
      isTrusted ? bytesToJson(value) : { bytes: value.length }
    const entriesOf = (id: string): object => {
      return Object.fromEntries([...state.of(id)].map(([key, value]) => [key, toJson(value)]))
    }
    return Object.fromEntries(members.map(({ id }) => [id, entriesOf(id)]))
  }

  private async fetchStatuses(): Promise<object[]> {
    const toJson = ({ member, status, error }: StatusAnswer): object => {
      return status === undefined ? { member, error: error?.message } : { member, status }
    }
    return Array.fromAsync(this.cluster.statuses(), toJson)
  }

  private ring(name: string, what: string | undefined, query: URLSearchParams): AdminResponse {
    const status = this.cluster.status().rings.find((one) => one.name === name)
    if (status === undefined) return [404, `this member has not opened ring "${name}"`]
    const ring = this.cluster.ring(name)
    if (what === undefined) {
      const owners = ring.slotOwners
      const ids = [...new Set(owners)].toSorted()
      const places = new Map(ids.map((id, place) => [id, place]))
      return [200, { ...status, ids, owners: owners.map((id) => places.get(id)) }]
    }
    if (what === 'plan') return [200, planOf(ring, query)]
    return [404, 'not found; use /rings/NAME/owner?key=KEY or /rings/NAME/plan']
  }
}

/**
 * Maximum number of members that are asked for their admin address, and the timeout for that query.
 */
const MAX_QUERIED_MEMBERS = 200
const ADDRESS_QUERY_TIMEOUT_MS = 2_000

/**
 * Builds the URL of another member's admin server from its listening address. Returns undefined if
 * the address is invalid, or is a loopback address on another host.
 */
function urlOf(listenAddress: string, member: Endpoint, own: Endpoint): string | undefined {
  try {
    const { ip, port } = splitEndpoint(parseEndpoint(listenAddress))
    const [host, ours] = [member, own].map((one) => splitEndpoint(one).ip)
    const isAny = ip === '0.0.0.0' || ip === '::'
    if (/^127\.|^::1$/.test(ip) && host !== ours) return undefined
    return `http://${endpointOf(isAny ? host : ip, port)}/`
  } catch {
    return undefined
  }
}

const decoder = new TextDecoder('utf-8', { fatal: true })

/** Represents bytes in JSON, as text if they are valid UTF-8 and as base64 otherwise. */
export function bytesToJson(
  bytes: Uint8Array,
): { readonly text: string } | { readonly base64: string } {
  try {
    return { text: decoder.decode(bytes) }
  } catch {
    return { base64: Buffer.from(bytes).toString('base64') }
  }
}

/**
 * Maximum number of changes in one plan request. The limit exists because planning a change is
 * expensive for a large ring.
 */
const MAX_PLAN_CHANGES = 16

/** The totals of a rebalancing plan. */
interface PlanSummary {
  /** Number of slots that would move. */
  readonly moves: number
  /** Number of slots that each member would own. */
  readonly loads: Readonly<Record<string, number>>
}

/**
 * Previews a change to a ring. The query parameters `remove=ID`, `add=ID` and `weight=ID:2` can be
 * repeated.
 * @throws GyreError `BAD_OPTION`
 */
function planOf(ring: ClusterRing, query: URLSearchParams): PlanSummary {
  if (query.size > MAX_PLAN_CHANGES) {
    throw badOption(
      `expected at most ${MAX_PLAN_CHANGES} membership changes in one plan, got ${query.size}`,
    )
  }
  const weights = query.getAll('weight').map((text): [string, number] => {
    const at = text.lastIndexOf(':')
    if (at < 0) throw new GyreError('BAD_OPTION', `weight: expected ID:N, got "${text}"`)
    return [text.slice(0, at), Number(text.slice(at + 1))]
  })
  const { moves, loads } = ring.plan({
    remove: query.getAll('remove'),
    add: query.getAll('add').map((id) => ({ id })),
    weights: Object.fromEntries(weights),
  })
  return { moves: moves.length, loads: Object.fromEntries(loads) }
}
