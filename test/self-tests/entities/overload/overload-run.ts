import type { GyreError } from '../../../../lib/base/error.js'
import { findMiscount } from '../../../../sim/histories/counter.js'
import { forbid } from '../../../../sim/histories/forbid.js'
import type { Operation } from '../../../../sim/histories/history.js'
import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'
import type { OverloadPlan } from './overload-plan.js'
import { HOT_KEY, TICKER_KEY, TICK_MS, TallyService } from './tally-service.js'

/** The caller, the most hosts, and the host that joins. */
export const OVERLOAD_NODES = 11
const CALLER = 0
/** The peak outlasts the default `timeoutMs`, so that calls expire during the peak. */
const [WARM_UP_MS, PEAK_MS, EVENT_AFTER_MS] = [5_000, 50_000, 22_000]
/** The load before and after the peak, as a share of the capacity. */
const NORMAL_LOAD = 0.4
const MIN_GOODPUT = 0.8
/** The goodput is judged in windows of this length. */
const WINDOW_MS = 10_000
/**
 * The time after the peak by which the latency must be normal, with and without `maxWaitMs`. Without
 * the option, the calls of the peak expire within 30 s. The calls of the next 15 s are then waiting, and
 * take up to 45 s to drain if the loss of a host has raised another host's load to 75 %.
 */
const [QUICK_RECOVERY_MS, RECOVERY_MS] = [10_000, 75_000]
const [CALM_MS, NORMAL_LATENCY_MS] = [5_000, 500]
/** The longest that the background work may stall during the peak. */
const MAX_TICK_GAP_MS = 20_000
const STEP_MS = 50
/** Few calls share a key, so that few share a commit, and the cache saves no load. */
const REPEATED_KEY_SHARE = 0.02
const WAITS_FOR = { limit: /maxTurns/, key: /same key.*"hot"/, store: /the store/ }

interface TallyCall extends Operation<number, number> {
  code?: string
}

/** Offers a service more calls than it can serve, whether or not the earlier calls have returned. */
export class OverloadRun {
  private readonly world: SimulatedWorld
  private readonly plan: OverloadPlan
  private readonly service: TallyService
  private readonly calls: TallyCall[] = []
  private readonly hosts: Set<number>
  private unfinished = 0

  constructor(world: SimulatedWorld, plan: OverloadPlan) {
    this.world = world
    this.plan = plan
    this.service = new TallyService(world, plan)
    this.hosts = new Set(Array.from({ length: plan.hosts }, (_, index) => index + 1))
  }

  /** @throws Error if the goodput collapses, the recovery is slow, or a call has a wrong effect */
  async run(): Promise<void> {
    const { world, plan, service, hosts } = this
    await Promise.all([CALLER, ...hosts].map((index) => service.start(index, index !== CALLER)))
    await Promise.all([...hosts].map((index) => service.types[index].ring.settled()))
    await world.until(
      () => [...hosts].every((one) => world.node(one).cluster?.readiness().ready),
      60_000,
    )
    await this.onCaller((tallies) => tallies.get(TICKER_KEY).startTicking())
    const capacity = service.capacityOf(plan.hosts)
    await this.offer(NORMAL_LOAD * capacity, WARM_UP_MS)
    forbid(this.problem !== undefined, `a normal load was reported: ${this.problem}`)

    const peakAt = world.now
    await this.offer(plan.load * capacity, EVENT_AFTER_MS)
    const waitsFor = WAITS_FOR[plan.bottleneck]
    forbid(!waitsFor.test(`${this.problem}`), `the overload was reported as: ${this.problem}`)
    await Promise.all([this.disturb(), this.offer(plan.load * capacity, PEAK_MS - EVENT_AFTER_MS)])
    const calmAt = world.now + (plan.maxWaitMs === undefined ? RECOVERY_MS : QUICK_RECOVERY_MS)
    await this.offer(NORMAL_LOAD * capacity, calmAt + CALM_MS - world.now)
    await world.until(() => this.unfinished === 0, 60_000)

    this.checkGoodput(peakAt)
    this.checkRecovery(calmAt)
    await this.checkBackground(peakAt)
    await this.checkEffects()
    await world.until(() => this.problem === undefined, 30_000)
  }

  /** The overload that the caller's status shows. */
  private get problem(): string | undefined {
    const { troubles = [] } = this.world.node(CALLER).cluster?.status() ?? {}
    return troubles.find(({ code }) => code === 'OVERLOADED')?.message
  }

  private onCaller<T>(work: (tallies: TallyService['types'][number]) => T): T {
    return this.world.node(CALLER).run(() => work(this.service.types[CALLER]))
  }

  private async offer(perSecond: number, forMs: number): Promise<void> {
    for (let elapsedMs = 0, due = 0; elapsedMs < forMs; elapsedMs += STEP_MS) {
      for (due += (perSecond * STEP_MS) / 1_000; due >= 1; due--) this.call(this.nextKey())
      await this.world.sleep(STEP_MS)
    }
  }

  private nextKey(): string {
    const { calls } = this
    if (this.plan.resource === 'key') return HOT_KEY
    const earlier =
      Math.random() < REPEATED_KEY_SHARE && calls[Math.floor(Math.random() * calls.length)]
    return earlier ? earlier.key : `key-${calls.length}`
  }

  private call(key: string): void {
    const { world, calls } = this
    const [input, begin] = [calls.length, world.now]
    const call: TallyCall = { client: CALLER, key, input, begin, end: Infinity, output: undefined }
    const finish = (fields: Partial<TallyCall>): void => {
      Object.assign(call, fields)
      this.unfinished--
    }
    calls.push(call)
    this.unfinished++
    this.onCaller((tallies) => tallies.get(key).add(input)).then(
      (output) => finish({ output, end: world.now }),
      ({ code }: GyreError) => finish({ code }),
    )
  }

  /** Aims the event at the owner of the hot key. */
  private async disturb(): Promise<void> {
    const { world, plan, service, hosts } = this
    const owner = [...hosts].find((index) => service.types[index].ring.owns(HOT_KEY)) as number
    if (plan.event === 'none') return
    if (plan.event === 'join') {
      hosts.add(plan.hosts + 1)
      return service.start(plan.hosts + 1, true)
    }
    hosts.delete(owner)
    const node = world.node(owner)
    if (plan.event === 'leave') await node.run(() => node.cluster?.leave())
    world.kill(owner)
  }

  private checkGoodput(peakAt: number): void {
    const { plan, service, calls, hosts } = this
    for (let fromMs = 0; fromMs < PEAK_MS; fromMs += WINDOW_MS) {
      const isBefore = fromMs + WINDOW_MS <= EVENT_AFTER_MS
      const isAfter = fromMs >= EVENT_AFTER_MS
      const count = isBefore ? plan.hosts : isAfter ? hosts.size : Math.min(plan.hosts, hosts.size)
      const served = calls.filter(
        ({ end }) => end >= peakAt + fromMs && end < peakAt + fromMs + WINDOW_MS,
      )
      const goodput = served.length / (WINDOW_MS / 1_000) / service.capacityOf(count)
      const share = `${Math.round(100 * goodput)} % of the capacity`
      forbid(goodput < MIN_GOODPUT, `the goodput was ${share} from ${fromMs} ms into the peak`)
    }
  }

  private checkRecovery(calmAt: number): void {
    const calm = this.calls.filter(({ begin }) => begin >= calmAt)
    const latencyMs = Math.max(...calm.map(({ begin, end }) => end - begin))
    forbid(latencyMs > NORMAL_LATENCY_MS, `a call took ${latencyMs} ms after the time to recover`)
  }

  private async checkBackground(peakAt: number): Promise<void> {
    const { world, service } = this
    const times = [peakAt, ...service.tickedAt.values(), world.now].toSorted((a, b) => a - b)
    const gapMs = Math.max(...times.slice(1).map((time, index) => time - times[index]))
    forbid(gapMs > MAX_TICK_GAP_MS, `an alarm and its messages stalled for ${Math.round(gapMs)} ms`)
    const sent = await this.onCaller((tallies) => tallies.get(TICKER_KEY).stopTicking())
    await world.sleep(TICK_MS)
    const received = await this.onCaller((tallies) => tallies.get(HOT_KEY).received())
    forbid(received !== sent, `${received} of ${sent} messages were handled`)
  }

  /** A last call to each key that has seen a refusal reveals any effect of the refused calls. */
  private async checkEffects(): Promise<void> {
    const { world, plan, service, calls } = this
    const allowed = plan.maxWaitMs === undefined ? ['DEADLINE'] : ['BUSY', 'DEADLINE']
    for (const { code, input } of calls) {
      forbid(code !== undefined && !allowed.includes(code), `a call failed with ${code}`)
      forbid(code === 'BUSY' && service.started.has(input), 'the method of a refused call has run')
    }
    const failed = calls.filter(({ code }) => code !== undefined)
    for (const key of new Set(failed.filter((_, at) => at % 100 === 0).map((one) => one.key))) {
      this.call(key)
      await world.until(() => this.unfinished === 0, 60_000)
    }
    const byKey = new Map<string, TallyCall[]>()
    for (const call of calls) {
      if (call.code !== 'BUSY' && !byKey.get(call.key)?.push(call)) byKey.set(call.key, [call])
    }
    for (const [key, operations] of byKey) {
      const miscount = findMiscount(operations)
      forbid(miscount !== undefined, `the calls to "${key}" are not linearizable: ${miscount}`)
    }
  }
}
