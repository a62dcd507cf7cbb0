import { TransientMap } from '../../../base/transient-map.js'
import type { Cluster, RingPeers } from '../../../index.js'
import { MAX_TIME_MS } from '../../calls/call.js'
import { randomId } from '../../calls/call-sequence.js'
import { type RunnerProcess, runOf } from '../../records/stored-tasks.js'
import type { Place, Pool } from '../../work/pool.js'
import type { WorkHost } from '../../work/work-host.js'
import { type Declaration, findFunction } from '../declaration/task-declarations.js'
import type { MessageLink } from '../protocol/message-links.js'
import { MAX_WANTED, type Message, RENEWAL_MS } from '../protocol/run-messages.js'
import type { TypeHosts } from '../protocol/type-hosts.js'
import type { RunnerHealth, HealthState } from './runner-health.js'

/** How much older another member's task must be to overtake a local task, which needs no messages. */
const LOCAL_ADVANTAGE_MS = 100
/** How long a place is kept free for another member, whose commit may be failing. */
const HOLD_MS = 2_000
/** How long quicker claims do not replace an owner's slowest claim. It exceeds the backoff of a denial. */
const SLOW_CLAIM_RETENTION_MS = 120_000

/** A place that waits for the commit of its claim. */
interface Reservation {
  /** Undefined once the reservation is late. Its run then starts only if there is still room. */
  place: Place | undefined
  readonly offeredAt?: number
  readonly lateAt?: number
  /** Present if this member is the owner. Otherwise the entity is not known yet. */
  readonly declaration?: Declaration
  /** The link on which the place was offered. */
  readonly link?: MessageLink
  readonly endsAt: number
}

/** An owner's request for places, which wait in the pool among this member's own tasks. */
interface Demand {
  readonly link: MessageLink
  readonly name: string
  /** The ranks of the tasks for which no place has been offered yet. */
  readonly ranks: number[]
  readonly places: Set<Place>
  /** The health state of this runner for which the places have been requested, unless they were released. */
  healthState: HealthState | undefined
  /** Whether the owner has last been told that this runner has stalled. */
  isStalled?: boolean
  readonly oldest: number
  readonly endsAt: number
}

/** Limits the memory of the arguments of the running tasks. */
export interface RunBudget {
  countRunning(name: string, bytes: number): void
  isBlocked(name: string): boolean
}

interface PlaceOffersDeps {
  readonly budget: RunBudget
  readonly host: WorkHost
  readonly peers: RingPeers
  readonly pool: Pool
  readonly hosts: TypeHosts
  readonly health: RunnerHealth
  readonly cluster: Pick<Cluster, 'maxBlockMs'>
}

/**
 * Reserves this member's places, and offers them to the owners of the tasks with the lowest ranks. Each run id is issued
 * here and can be redeemed once, so a run whose reservation is gone can never start.
 */
export class PlaceOffers {
  /** Counts the requests that show that an owner's oldest task is no longer waiting. */
  progress = 0
  readonly reservations: TransientMap<string, Reservation> = new TransientMap()
  private readonly deps: PlaceOffersDeps
  /** The requests by the task's name and the owner's id. */
  private readonly demands = new Map<string, Demand>()
  /** A process can close a type and open it again. */
  private readonly prefix = randomId()
  private count = 0
  /** The number of late reservations of each owner, whose requests then come last. */
  private readonly late = new Map<MessageLink | undefined, number>()
  /** Each owner's slowest recent claim. It extends `HOLD_MS`, or slow claims would always be denied. */
  private readonly slowest = new WeakMap<
    MessageLink,
    { readonly ms: number; readonly at: number }
  >()

  constructor(deps: PlaceOffersDeps) {
    this.deps = deps
  }

  /** The number of places that are kept free. */
  get held(): number {
    return [...this.reservations.values()].filter(({ place }) => place).length
  }

  reserve(name: string, reservation: Reservation): string {
    this.deps.health.reserved(name)
    const unique = `${this.prefix}${(++this.count).toString(36)}`
    const run = runOf(this.deps.peers.self as RunnerProcess, unique)
    this.reservations.set(run, reservation)
    return run
  }

  redeem(run: string): Reservation | undefined {
    const reservation = this.reservations.get(run)
    this.reservations.delete(run)
    if (reservation === undefined) return undefined
    const { link, offeredAt } = reservation
    if (link !== undefined) this.measureClaim(link, offeredAt as number)
    reservation.place ??= this.findPlace()
    return reservation
  }

  cancel(run: string): void {
    const place = this.reservations.get(run)?.place
    this.reservations.delete(run)
    place?.release()
  }

  /** Must be called about once per second. */
  tick(): void {
    const { late } = this
    const now = this.deps.host.now()
    this.discard(({ endsAt }) => endsAt <= now)
    late.clear()
    for (const reservation of this.reservations.values()) {
      const { link, lateAt = Infinity } = reservation
      if (now < lateAt) continue
      late.set(link, (late.get(link) ?? 0) + 1)
      reservation.place = void reservation.place?.release()
    }
  }

  want({ name, key, version, startedAt, insists }: Message<'want'>, link: MessageLink): void {
    const { host, hosts, health } = this.deps
    const [id, oldest] = [`${name} ${link.peer}`, startedAt[0]]
    if (oldest > (this.demands.get(id)?.oldest ?? Infinity)) this.progress++
    this.drop(id)
    if (insists) health.forgive(name)
    if (key === undefined) return
    const isAble = hosts.takesTasks && version <= host.definition.version
    if (
      !isAble ||
      !host.definition.canRunTask(name) ||
      findFunction(host, key, name)?.runOn !== 'any'
    )
      return link.send({ type: 'busy', name, refusal: 'unable' })
    const late = this.late.get(link) ?? 0
    if (late >= MAX_WANTED) return link.send({ type: 'busy', name })
    const ranks = startedAt.map((rank) => (late > 0 ? MAX_TIME_MS : rank + LOCAL_ADVANTAGE_MS))
    const endsAt = host.now() + 2 * RENEWAL_MS
    const demand: Demand = {
      link,
      name,
      ranks,
      places: new Set(),
      healthState: 'healthy',
      oldest,
      endsAt,
    }
    this.demands.set(id, demand)
    this.requestPlaces(demand)
  }

  /** Must be called when the health state of this runner may have changed. */
  review(): void {
    for (const demand of this.demands.values()) {
      // Each response starts a review, so two members that lack memory would respond to each other endlessly.
      if (this.deps.budget.isBlocked(demand.name)) continue
      if (demand.healthState !== this.deps.health.healthStateOf(demand.name))
        this.requestPlaces(demand)
      else if (demand.healthState === 'healthy' && demand.places.size > 0)
        this.reportBusy(demand, false)
    }
  }

  /** Drops the selected requests and reservations. */
  discard(isSelected: (one: Demand | Reservation) => boolean): void {
    for (const [id, demand] of this.demands) if (isSelected(demand)) this.drop(id)
    for (const [run, reservation] of this.reservations)
      if (isSelected(reservation)) this.cancel(run)
  }

  private measureClaim(link: MessageLink, offeredAt: number): void {
    const now = this.deps.host.now()
    const { ms, at } = this.slowest.get(link) ?? { ms: 0, at: now }
    if (now - offeredAt > ms || now - at > SLOW_CLAIM_RETENTION_MS)
      this.slowest.set(link, { ms: now - offeredAt, at: now })
  }

  /** A committed claim displaces an uncommitted one, so that tasks start even if all commits are slow. */
  private findPlace(): Place | undefined {
    const place = this.deps.pool.request()
    for (const other of this.reservations.values()) {
      if (place.isGranted) break
      if (other.link !== undefined) other.place = void other.place?.release()
    }
    return place.isGranted ? place : void place.release()
  }

  private requestPlaces(demand: Demand): void {
    const { pool, health } = this.deps
    const { name, link, ranks, places } = demand
    const wanted = ranks.length
    const healthState = (demand.healthState = health.healthStateOf(name))
    this.releasePlaces(demand)
    // An offer that follows this refusal is a probe.
    if (healthState !== 'healthy') link.send({ type: 'busy', name, refusal: 'failing' })
    for (const rank of ranks.slice(0, { healthy: wanted, probing: 1, paused: 0 }[healthState])) {
      const place = pool.request(rank)
      places.add(place)
      place.notify = this.offer.bind(this, demand, place)
      if (place.isGranted) place.notify()
    }
    if (healthState === 'healthy' && ranks.length === wanted) this.reportBusy(demand, true)
  }

  private reportBusy(demand: Demand, isNew: boolean): void {
    const { name, link, isStalled = false } = demand
    demand.isStalled = this.deps.health.hasStalled(name)
    if (isNew || demand.isStalled !== isStalled)
      link.send({ type: 'busy', name, stalled: demand.isStalled || undefined })
  }

  private offer(demand: Demand, place: Place): void {
    const { host, hosts, health, cluster, budget } = this.deps
    const { name, link } = demand
    demand.places.delete(place)
    if (hosts.takesTasks && health.healthStateOf(name) !== 'paused' && !budget.isBlocked(name)) {
      // The claim can wait behind a turn for `timeoutMs`.
      const endsAt = host.now() + host.definition.timeoutMs + RENEWAL_MS
      const lateAt = host.now() + HOLD_MS + (this.slowest.get(link)?.ms ?? 0)
      const run = this.reserve(name, { place, link, endsAt, lateAt, offeredAt: host.now() })
      demand.ranks.shift()
      return link.send({ type: 'offer', name, run, hangMs: cluster.maxBlockMs })
    }
    for (const [id, other] of this.demands) {
      if (!hosts.takesTasks) this.drop(id)
      else if (other.name === name) {
        // `review` must tell the owner about the pause, or request the places again if it has ended.
        other.healthState = undefined
        this.releasePlaces(other)
      }
    }
    place.release()
  }

  private drop(id: string): void {
    const demand = this.demands.get(id)
    this.demands.delete(id)
    if (demand !== undefined) this.releasePlaces(demand)
  }

  private releasePlaces(demand: Demand): void {
    const places = [...demand.places]
    demand.places.clear()
    for (const place of places) place.notify = undefined
    for (const place of places) place.release()
  }
}
