import type { Entities } from '../../../../lib/entities/index.js'
import { forbid } from '../../../../sim/histories/forbid.js'
import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'
import { HealthyTraffic } from './healthy-traffic.js'
import {
  describeIsolation,
  INTERVAL_MS,
  type IsolationPlan,
  isCall,
  WINDOW_MS,
} from './isolation-plan.js'
import { type CallOutcome, findViolations, type Observations } from './isolation-limits.js'
import { FLOOD_MESSAGES, type Misbehaviour, MISBEHAVIOURS } from './misbehaviours.js'
import type { Subject } from './subject.js'
import { BAD, SubjectService } from './subject-service.js'

const START_MS = 60_000
/** The time in which every healthy key is used once, so that the baseline contains no cold start. */
const WARM_UP_MS = 1_200
/** A quarter are messages. They must include some of the random few that wait for the write mark. */
const MIN_BASELINE_OPERATIONS = 300
/** The misbehaving entities start in this many waves. */
const [WAVES, WAVE_MS] = [20, 50]
/** The time that the preparation of the alarms may take. */
const LEAD_MS = 3_000
/** The time in which delayed work must finish. It exceeds a timeout and the longest backoff. */
const RECOVERY_MS = 180_000
const POLL_MS = 500

/**
 * Measures healthy keys first alone, and then beside misbehaving entities of the same type.
 *
 *     baseline ─► misbehaviour ─► cure ─► audit of the counts
 */
export class IsolationRun {
  readonly service: SubjectService
  private readonly world: SimulatedWorld
  private readonly plan: IsolationPlan
  private readonly misbehaviour: Misbehaviour
  private readonly traffic: HealthyTraffic
  private readonly keys: readonly string[]
  private readonly outcomes: CallOutcome[] = []
  /** The misbehaving entities whose work has finished after the cure. */
  private readonly verified = new Set<string>()

  constructor(world: SimulatedWorld, plan: IsolationPlan) {
    this.world = world
    this.plan = plan
    this.misbehaviour = MISBEHAVIOURS[plan.kind]
    this.service = new SubjectService(world, plan)
    this.traffic = new HealthyTraffic(world, this.service)
    // The seed varies the owners of the keys.
    this.keys = Array.from({ length: plan.count }, (_, index) => `${BAD} ${world.seed}.${index}`)
  }

  /** @throws Error if a limit is exceeded */
  async run(): Promise<void> {
    const violations = findViolations(this.plan, await this.observe())
    forbid(violations.length > 0, `${violations.join('; ')} (${describeIsolation(this.plan)})`)
  }

  async observe(): Promise<Observations> {
    const { world, plan, service, traffic, keys, outcomes } = this
    await world.until(() => service.isReady, START_MS)
    const windowMs = Math.min(WINDOW_MS, plan.durationMs)
    await traffic.run(WARM_UP_MS, INTERVAL_MS)
    // A baseline with fewer operations than this would have a lower p99 only by chance.
    const operations = Math.max(MIN_BASELINE_OPERATIONS, windowMs / plan.intervalMs / 2)
    const baseline = await traffic.run(operations * INTERVAL_MS, INTERVAL_MS)
    await this.waitFor(() => traffic.unfinished === 0)
    await this.prepare()
    const [loaded] = await Promise.all([
      traffic.run(windowMs, plan.intervalMs),
      this.trigger(),
      world.sleep(plan.durationMs),
    ])
    const usages = structuredClone(
      new Map([...service.usage].filter(([key]) => key.startsWith(BAD))),
    )
    service.misbehaving.clear()
    await this.waitFor(() => traffic.unfinished === 0)
    const miscounts = await Promise.all([
      this.settle(() => traffic.findMiscount()),
      this.settle(() => this.findUnfinishedWork()),
    ])
    return {
      usages,
      faults: service.faults,
      baseline,
      loaded,
      outcomes,
      exits: service.exits.length + (this.misbehaviour.isFatal ? 0 : service.missing),
      hasRun: keys.some((key) => service.usageOf(key).runs.length > 0),
      failures: traffic.failures,
      unfinished: traffic.unfinished,
      miscounts: miscounts.filter((one) => one !== undefined),
    }
  }

  /** Prepares the misbehaving entities, and resolves when their work is due to start. */
  private async prepare(): Promise<void> {
    const { world, plan, service, keys } = this
    const { header } = this.misbehaviour
    service.faults = 0
    const startMs = world.now + LEAD_MS
    const at = plan.trigger === 'alarm' ? Date.now() + LEAD_MS : undefined
    const alarm = at === undefined ? '' : `,"alarm":{"at":${at}}`
    if (plan.kind === 'fills its outbox') for (const key of keys) service.misbehaving.add(key)
    const prepare = async (key: string, subjects: Entities<Subject>): Promise<unknown> => {
      if (header) return service.plant(key, `{${header},"receipts":[]${alarm},"state":{}}`, at)
      if (plan.kind === 'grows to the limit') await subjects.get(key).inflate()
      if (plan.kind === 'fills its outbox') await subjects.get(key).flood()
      return at === undefined ? undefined : subjects.get(key).remind(at)
    }
    await service.call((subjects) => Promise.all(keys.map((key) => prepare(key, subjects))))
    await world.sleep(startMs - 100 - world.now)
    service.usage.clear()
    for (const key of keys) service.misbehaving.add(key)
  }

  private async trigger(): Promise<void> {
    const { world, plan, service, keys, outcomes } = this
    const { trigger } = plan
    if (trigger === 'alarm') return
    const start = (key: string, subjects: Entities<Subject>): Promise<void> => {
      if (trigger === 'call') return subjects.get(key).misbehave()
      const via = subjects.get(`${key}/via`)
      return trigger === 'message' ? via.post(key) : via.relay(key, 'misbehave')
    }
    const size = Math.ceil(keys.length / WAVES)
    for (let from = 0; from < keys.length; from += size) {
      await world.sleep(WAVE_MS)
      const startMs = world.now
      const record = (error?: unknown): void => {
        outcomes.push({ error: error && String(error), ms: world.now - startMs } as CallOutcome)
      }
      for (const key of keys.slice(from, from + size)) {
        service.call((subjects) => start(key, subjects)).then(record, record)
      }
    }
  }

  /** Describes an alarm or a message that has not taken effect exactly once after the cure. */
  private async findUnfinishedWork(): Promise<string | undefined> {
    const { plan, service, keys, verified } = this
    const { isFatal, header, dropsMessages } = this.misbehaviour
    const isFlood = plan.kind === 'floods a receiver'
    // After its crashes, an alarm or a message waits for up to an hour.
    if (isFatal || header || (isCall(plan.trigger) && !isFlood)) return undefined
    const isDropped = dropsMessages && plan.trigger === 'message'
    const expected = isFlood ? FLOOD_MESSAGES : Number(!isDropped)
    const audited = isFlood ? keys.map((key) => `${key}/sink`) : keys
    const unverified = audited.filter((key) => !verified.has(key))
    const counts = await service.call((subjects) => {
      return Promise.all(unverified.map((key) => subjects.get(key).read()))
    })
    for (const [at, key] of unverified.entries()) if (counts[at] === expected) verified.add(key)
    const at = counts.findIndex((count) => count !== expected)
    return at < 0
      ? undefined
      : `"${unverified[at]}" has counted ${counts[at]} instead of ${expected}`
  }

  /** Repeats an audit until it finds nothing, and returns what it still finds in the end. */
  private async settle(find: () => Promise<string | undefined>): Promise<string | undefined> {
    const { world } = this
    const endMs = world.now + RECOVERY_MS
    let found = await find().catch(String)
    while (found !== undefined && world.now < endMs) {
      await world.sleep(4 * POLL_MS)
      found = await find().catch(String)
    }
    return found
  }

  private async waitFor(holds: () => boolean): Promise<void> {
    const { world } = this
    for (const endMs = world.now + RECOVERY_MS; !holds() && world.now < endMs;) {
      await world.sleep(POLL_MS)
    }
  }
}
