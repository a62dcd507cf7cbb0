import type { Member, PeerClock } from '../../../index.js'
import type { LinkClient } from '../../calls/link-client.js'
import { type Message, RENEWAL_MS, type Refusal } from '../protocol/run-messages.js'
import type { TypeHosts } from '../protocol/type-hosts.js'
import { MIN_STALL_MS, type RunnerHealth } from '../runner/runner-health.js'
import type { Demand, Search } from './sharing.js'

/** How many members receive a request for a new task in the first round. Each round doubles it. */
const FIRST_BREADTH = 6
/** The duration of a round, and therefore the longest that a silent member delays the search. */
const ROUND_MS = 200
/** How soon a member whose link has closed receives a request again. */
const RECONNECT_MS = 500

/** The latest `want` that a member has received. */
interface Request {
  readonly member: Member
  /** The lowest rank that the member knows about. */
  oldest: number
  /** The number of places that the member has yet to offer. */
  open: number
  renewsAt: number
}

interface RunnerSearchDeps {
  readonly demand: Demand
  readonly version: number
  readonly clock: PeerClock
  readonly hosts: TypeHosts
  readonly health: RunnerHealth
  readonly links: LinkClient<Message>
  /** Has `search` called soon. */
  readonly schedule: () => void
}

/**
 * Finds runners for an owner's waiting tasks of one name. It tries random members one after another,
 * so the cost of a task depends on the load instead of on the size of the cluster. A busy member keeps
 * the request, and offers a place as soon as it has one.
 */
export class RunnerSearch implements Search {
  private readonly deps: RunnerSearchDeps
  private readonly requests = new Map<string, Request>()
  /** The members that have not responded to a request of this round. */
  private readonly awaited = new Set<string>()
  /** The members whose requests are out of date, because they have made an offer. */
  private readonly offering = new Set<string>()
  /** The members whose latest response was a refusal. */
  private readonly refusals = new Map<string, Refusal | 'stalled'>()
  /** Since when tasks have been waiting without a break. */
  private waitingSince: number | undefined
  private breadth = FIRST_BREADTH
  /** The number of requests that may still be sent in this round. */
  private budget = 0
  private cancelRound: (() => void) | undefined

  constructor(deps: RunnerSearchDeps) {
    this.deps = deps
  }

  get hasTaker(): boolean {
    return this.deps.hosts.takers.some(({ id }) => this.refusals.get(id) !== 'unable')
  }

  added(): void {
    this.waitingSince ??= this.deps.clock.now()
    this.budget += FIRST_BREADTH
    this.deps.schedule()
  }

  changed(): void {
    this.deps.schedule()
  }

  emptied(): void {
    this.refusals.clear()
    this.waitingSince = undefined
    this.cancelRound = void this.cancelRound?.()
    this.awaited.clear()
    this.breadth = FIRST_BREADTH
    this.budget = 0
    this.deps.schedule()
  }

  /** Gives an offered place to the next task. Returns false if no task is waiting. */
  offered(id: string, run: string): boolean {
    const request = this.requests.get(id)
    const isProbe = this.refusals.get(id) === 'failing'
    if (request !== undefined) request.open--
    this.offering.add(id)
    this.responded(id)
    return this.deps.demand.offer(id, run, isProbe)
  }

  responded(id: string, refusal?: Refusal | 'stalled'): void {
    if (refusal === undefined || this.deps.demand.size === 0) this.refusals.delete(id)
    else this.refusals.set(id, refusal)
    this.awaited.delete(id)
    this.deps.schedule()
  }

  /** A member forgets the requests of a link that has closed. */
  disconnected(id: string): void {
    const request = this.requests.get(id)
    if (request !== undefined) request.renewsAt = this.deps.clock.now() + RECONNECT_MS
    this.offering.delete(id)
    this.responded(id)
  }

  search(): void {
    const { requests, awaited } = this
    const { clock, hosts, demand } = this.deps
    const { size } = demand
    // Withdrawing a request takes one message, whereas declining its offer would take two.
    for (const id of size > 0 ? this.offering : requests.keys()) {
      const request = requests.get(id)
      requests.delete(id)
      if (request && (size > 0 || request.open > 0)) this.request(request.member)
    }
    this.offering.clear()
    if (size === 0) return
    this.insistIfAllFail()
    const now = clock.now()
    for (const [id, { renewsAt }] of requests) if (now >= renewsAt) requests.delete(id)
    const untried = hosts.takers.filter((member) => {
      const request = requests.get(member.id)
      const rank = demand.next(member.id)?.rank
      return rank !== undefined && (request?.member !== member || request.oldest > rank)
    })
    // Later rounds send several requests at a time, because the members may be distant or silent.
    const maxAwaited = (size * this.breadth) / FIRST_BREADTH
    for (; untried.length > 0 && this.budget > 0 && awaited.size < maxAwaited; this.budget--) {
      this.request(untried.splice(Math.floor(Math.random() * untried.length), 1)[0])
    }
    if (untried.length > 0) this.cancelRound ??= clock.after(ROUND_MS, this.widen)
  }

  /** A pause leaves the tasks to other members. If no member takes them, it only delays the healthy tasks. */
  private insistIfAllFail(): void {
    const { refusals } = this
    const { hosts, health, demand, clock } = this.deps
    // A member that has started no such task lately may have had none to start.
    const hasWaited = clock.now() - (this.waitingSince as number) >= MIN_STALL_MS
    const isHealthy = hosts.takesTasks && health.healthStateOf(demand.name) === 'healthy'
    if (isHealthy && !(hasWaited && health.hasStalled(demand.name))) return
    const takesTasks = ({ id }: Member): boolean =>
      !refusals.has(id) || (refusals.get(id) === 'stalled' && !hasWaited)
    if (hosts.takers.some(takesTasks)) return
    health.forgive(demand.name)
    for (const member of hosts.takers.filter(({ id }) => refusals.get(id) === 'failing')) {
      refusals.delete(member.id)
      this.request(member, true)
    }
  }

  private request(member: Member, insists?: true): void {
    const { demand, version, clock, links } = this.deps
    const { name } = demand
    const entries = demand.upcoming(member.id)
    const startedAt = entries.map(({ rank }) => rank)
    const key = entries.at(0)?.key
    links.to(member.id).send({ type: 'want', name, key, version, startedAt, insists })
    if (key === undefined) return
    const renewsAt = clock.now() + RENEWAL_MS
    this.requests.set(member.id, { member, oldest: startedAt[0], open: entries.length, renewsAt })
    this.awaited.add(member.id)
  }

  private readonly widen = (): void => {
    this.cancelRound = undefined
    this.budget = this.breadth = Math.min(
      2 * this.breadth,
      FIRST_BREADTH + this.deps.hosts.takers.length,
    )
    this.awaited.clear()
    this.search()
  }
}
