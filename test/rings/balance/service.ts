import { hash32String } from '../../../lib/base/hash.js'
import type { ClusterRing } from '../../../lib/index.js'
import { type SimulatedWorld, simulate } from '../../../sim/index.js'
import { rounds } from '../../support/rounds.js'
import { WORKLOADS } from './loaded-ring.js'

const TICK_MS = 250
const SLOTS = 64
const MAX_KEYS = 2_000
/** The work is counted for a minute, after three minutes in which the balancer can act. CI halves both. */
export const WARM_UP_MS: number = rounds(180_000, 90_000)
export const MEASURED_MS: number = rounds(60_000, 30_000)
const NOTHING = new Uint8Array()

/**
 * - `throws`: the handler throws before it reports a cost, and the workers return at once.
 * - `hangs`: the handler never returns.
 * - `slow`: a call takes `SLOWDOWN` times as long.
 * - `cold`: the same, but only for the first ten seconds in which a slot is used on the member.
 */
export type Defect = 'throws' | 'hangs' | 'slow' | 'cold'
const SLOWDOWN = 8

export interface Service {
  readonly members: number
  readonly workload: keyof typeof WORKLOADS
  /** The calls per second of the whole cluster. */
  readonly rate: number
  /** The part of a healthy member's time that its fair share of the calls takes. */
  readonly utilisation: number
  readonly reportsCost?: boolean
  /** Whether the calls come from clients that each await their call, and then pause for a second. */
  readonly isAwaited?: boolean
  /** If set, four tenants take turns to send a third of the calls, each for this long. */
  readonly batchMs?: number | undefined
  /** The number of keys that have a worker. */
  readonly feeds?: number
  readonly defects?: readonly { member: number; kind: Defect; fromMs: number }[]
}

/** Returns fractions between 0 and 1 that do not depend on what else the simulation draws. */
export function randomOf(seed: number): () => number {
  let drawn = 0
  return () => (hash32String(`${seed} ${drawn++}`, 0) >>> 0) / 2 ** 32
}

export const wait = (ms: number): Promise<void> => new Promise((end) => setTimeout(end, ms))

/**
 * Runs a service whose members each serve one call at a time, and counts its work where it happens.
 * Each call enters at its owner, which keeps the simulation cheap. Returns the successful calls per
 * second at the end, plus the mean number of running workers.
 */
export function runService(service: Service, balance: boolean, seed: number): Promise<number> {
  return simulate({ nodes: service.members, seed, checks: false }, async (world) => {
    const run = new ServiceRun(world, service, seed)
    for (const [index, cluster] of (await world.joinAll()).entries()) {
      world.node(index).run(() => run.open(cluster.ring(`ring-${seed}`, { slots: SLOTS, balance })))
    }
    await Promise.all(run.rings.map((ring) => ring.settled()))
    await world.sleep(5_000)
    await run.run(WARM_UP_MS)
    run.done = 0
    await run.run(MEASURED_MS)
    return (1_000 * run.done) / MEASURED_MS
  })
}

class ServiceRun {
  readonly rings: ClusterRing[] = []
  done = 0
  private readonly world: SimulatedWorld
  private readonly service: Service
  private readonly random: () => number
  /** The sum of the popularity of all keys up to each index. */
  private readonly cumulative: number[] = []
  /** The time at which each awaiting client calls next. */
  private readonly clients: { readonly key: string; dueAt: number }[] = []
  private elapsedMs = 0
  private workers = 0

  constructor(world: SimulatedWorld, service: Service, seed: number) {
    this.world = world
    this.service = service
    this.random = randomOf(seed)
    const { keys, popularity } = WORKLOADS[service.workload]
    for (let index = 0; index < Math.min(keys, MAX_KEYS); index++) {
      this.cumulative.push((this.cumulative.at(-1) ?? 0) + popularity(index))
    }
    while (service.isAwaited && this.clients.length < service.rate) {
      this.clients.push({ key: this.popularKey(), dueAt: 1_000 * this.random() })
    }
  }

  open(ring: ClusterRing): void {
    const { members, rate, utilisation, reportsCost, workload, feeds = 0 } = this.service
    const member = this.rings.push(ring) - 1
    const isHalfSpeed = member === 0 && 'hasSlowMember' in WORKLOADS[workload]
    const usualMs = ((isHalfSpeed ? 2_000 : 1_000) * utilisation * members) / rate
    const warmAt = new Map<number, number>()
    let freeAt = 0
    ring.on('acquire', ({ slots }) => {
      for (const slot of slots) warmAt.delete(slot)
    })
    ring.handle(
      'call',
      async ({ key, own }) => {
        const [defect, now] = [this.defectOf(member), Date.now()]
        if (defect === 'throws') throw new Error('the disk is full')
        if (defect === 'hangs') await new Promise(() => {})
        if (!warmAt.has(own.slot)) warmAt.set(own.slot, now + 10_000)
        const isSlow =
          defect === 'slow' || (defect === 'cold' && now < Number(warmAt.get(own.slot)))
        const ms = isSlow ? SLOWDOWN * usualMs : usualMs
        if (freeAt > now + 4_000 && !this.service.isAwaited) throw new Error('the queue is full')
        freeAt = Math.max(freeAt, now) + ms
        await wait(freeAt - now)
        if (reportsCost) ring.reportCost(key, ms)
      },
      { reportErrors: false },
    )
    if (feeds === 0) return
    const list = ring.eachKey(async ({ signal }) => {
      this.workers++
      while (!signal.aborted && this.defectOf(member) !== 'throws') await wait(1_000)
      this.workers--
    })
    list.set(Array.from({ length: feeds }, (_, index) => `feed-${index}`))
  }

  async run(ms: number): Promise<void> {
    const { rate, isAwaited, batchMs } = this.service
    for (const endsAt = this.elapsedMs + ms; this.elapsedMs < endsAt; this.elapsedMs += TICK_MS) {
      for (const client of this.clients.filter(({ dueAt }) => dueAt <= this.elapsedMs)) {
        client.dueAt = Infinity
        void this.call(client.key).then(() => (client.dueAt = this.elapsedMs + 1_000))
      }
      const calls = isAwaited ? 0 : Math.floor((rate * TICK_MS) / 1_000 + this.random())
      for (let call = 0; call < calls; call++) {
        const isBatch = batchMs !== undefined && this.random() < 1 / 3
        void this.call(
          isBatch ? `tenant-${Math.floor(this.elapsedMs / batchMs) % 4}` : this.popularKey(),
        )
      }
      this.done += (this.workers * TICK_MS) / 1_000
      await this.world.sleep(TICK_MS)
    }
  }

  private call(key: string): Promise<unknown> {
    const owner = Math.max(
      0,
      this.rings.findIndex((ring) => ring.owns(key)),
    )
    const forward = () => this.rings[owner].forward('call', key, NOTHING, { timeoutMs: 10_000 })
    return this.world
      .node(owner)
      .run(forward)
      .then(
        () => this.done++,
        () => {},
      )
  }

  private popularKey(): string {
    const drawn = this.random() * Number(this.cumulative.at(-1))
    return `key-${this.cumulative.findIndex((sum) => sum >= drawn)}`
  }

  private defectOf(member: number): Defect | undefined {
    const defect = this.service.defects?.find((one) => one.member === member)
    return defect && this.elapsedMs >= defect.fromMs ? defect.kind : undefined
  }
}
