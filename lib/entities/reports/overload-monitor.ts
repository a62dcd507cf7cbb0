import { type Bottleneck, LATE_MS, OverloadDetector } from '../../base/load/overload-detector.js'
import { type OverloadAdvice, overloadProblem } from '../../base/load/overload-problem.js'
import type { AdapterProblem } from '../../index.js'
import { Histogram } from '../../membership/core/index.js'
import { type Call, FLAG, type Retry } from '../calls/call.js'
import type { EntityDefinition } from '../definition/entity-definition.js'

const ADVICE: Readonly<Record<Bottleneck, OverloadAdvice>> = {
  cpu: ['the CPU', 'add members, or make the methods cheaper'],
  limit: [
    'a free turn (maxTurns)',
    'add capacity to what the methods await and raise maxTurns, or add members',
  ],
  store: ['the store', 'give the database more capacity, because more members do not help'],
  key: [
    'earlier calls to the same key',
    'split the entity into several keys, or make its methods faster',
  ],
  active: ['a place among the active entities (maxActive)', 'raise maxActive, or add members'],
  memory: [
    'memory for their arguments, states and results',
    'make fewer large calls at a time, raise the heap limit, or add members',
  ],
  dependency: [
    'something that the methods await, such as a connection pool',
    'set maxTurns to the number of calls that this resource can serve at once',
  ],
}

/** Counts how long the calls of a type wait on their owner, and reports a lasting overload. */
export class OverloadMonitor {
  /** The time from the arrival of a call until its method starts. */
  readonly waitMs: Histogram = new Histogram()
  /** The number of attempts that were refused for lack of room. */
  refusals = 0
  readonly detector: OverloadDetector
  private readonly definition: EntityDefinition
  private readonly isStoreSilent: () => boolean

  constructor(
    definition: EntityDefinition,
    runningTurns: () => number,
    isStoreSilent: () => boolean,
  ) {
    this.definition = definition
    this.isStoreSilent = isStoreSilent
    this.detector = new OverloadDetector(runningTurns)
  }

  /** A backlog of messages is not an overload, because no caller waits for them. */
  started(call: Call, now: number, waitedMs: number, lane: Explainer): void {
    this.waitMs.add(waitedMs)
    if (waitedMs < LATE_MS || call.flags & FLAG.durable) return
    const bottleneck = lane.bottleneckSince(now - waitedMs)
    if (bottleneck !== undefined) this.detector.waited(now, bottleneck, call.key, false)
  }

  /** Counts a refusal, and returns its outcome. The caller backs off if the refusal `isLasting`. */
  refuse(call: Call, now: number, bottleneck: Bottleneck | undefined, refusal: Retry): Retry {
    if (bottleneck === undefined) return refusal
    const { maxWaitMs } = this.definition
    this.refusals++
    if (!(call.flags & FLAG.durable)) this.detector.waited(now, bottleneck, call.key, true)
    const { retry, isLasting } = refusal
    return {
      retry,
      isLasting,
      isBusy: true,
      isQueued: bottleneck === 'key',
      maxWaitMs: maxWaitMs < Infinity ? maxWaitMs : undefined,
    }
  }

  refuseForMemory(call: Call, now: number): Retry {
    return this.refuse(call, now, 'memory', { retry: this.describeWait('memory'), isLasting: true })
  }

  /** Describes a bottleneck for the error of a call. */
  describeWait(bottleneck: Bottleneck | undefined): string {
    if (bottleneck === undefined) return 'the entity is slow to load'
    if (bottleneck === 'key') return 'the entity is busy with earlier calls'
    const wait = `the call has waited for ${ADVICE[bottleneck][0]}`
    return bottleneck === 'store' && this.isStoreSilent()
      ? `${wait}, whose database is unreachable or is not responding`
      : `the entity's owner is busy, and ${wait}`
  }

  problems(now: number): AdapterProblem[] {
    const overload = this.detector.overload(now)
    if (overload === undefined) return []
    const { name, maxWaitMs } = this.definition
    const [waitsFor, help] = ADVICE[overload.bottleneck]
    const more = maxWaitMs < Infinity ? '' : '; set maxWaitMs to refuse the excess quickly'
    return [overloadProblem(`entity type "${name}"`, overload, [waitsFor, help + more], now)]
  }
}

interface Explainer {
  /** Returns what a job that arrived at this time has mostly waited for, or undefined for a handoff. */
  bottleneckSince(arrivedAt: number): Bottleneck | undefined
}
