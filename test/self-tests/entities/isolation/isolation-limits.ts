import type { Experience, Operation } from './healthy-traffic.js'
import { type IsolationPlan, isCall } from './isolation-plan.js'
import { FLOOD_MESSAGES, MISBEHAVIOURS } from './misbehaviours.js'
import type { Usage } from './subject-service.js'

/** By how much the p99 latency of healthy keys may exceed the baseline. */
const MAX_RATIO = 2
/** Slow calls keep the receipts of other nested calls in their records until the next summary. */
const MAX_EXTRA_BYTES = 1_000
const MAX_ALARM_LATENESS_MS = 2_000
/** How often a method may run for one piece of work within `RUN_WINDOW_MS`. */
const [MAX_RUNS, RUN_WINDOW_MS] = [10, 30_000]
/** An entity may write its payload and this overhead once for each permitted run. */
const RECORD_BYTES = 1_000
/** The most loads and commits for one misbehaving entity, which is about two per second. */
const MAX_STORE_OPERATIONS = 80
/** The time within which a call must fail if a retry cannot help. */
const PROMPT_MS = 2_000
/** The most processes that one call may end, and that an alarm or a message may end in an hour. */
const [MAX_CALL_EXITS, MAX_HOURLY_EXITS] = [2, 6]

/** How a call that triggers a misbehaviour has ended. */
export interface CallOutcome {
  readonly error: string | undefined
  readonly ms: number
}

/** The ground truth of one run. */
export interface Observations {
  /** The healthy keys without the misbehaving entities, and beside them. */
  readonly baseline: Experience
  readonly loaded: Experience
  /** The errors of calls to healthy keys. */
  readonly failures: readonly string[]
  /** The number of operations on healthy keys that have neither finished nor failed. */
  readonly unfinished: number
  /** Describes the work that was lost, repeated or never finished. */
  readonly miscounts: readonly string[]
  /** The misbehaving entities and their helpers, while they misbehaved. */
  readonly usages: ReadonlyMap<string, Usage>
  readonly outcomes: readonly CallOutcome[]
  readonly hasRun: boolean
  readonly faults: number
  readonly exits: number
}

/** Describes every limit that a run has exceeded. */
export function findViolations(plan: IsolationPlan, seen: Observations): string[] {
  const { isFatal } = MISBEHAVIOURS[plan.kind]
  const judges = [judgeHarm, judgeReports, ...(isFatal ? [] : [judgeLatency, judgeCost])]
  const found = judges.flatMap((judge) => judge(plan, seen))
  return [...seen.miscounts, ...found.filter((one) => one !== false)]
}

/** Each entry describes a violation, or is false. */
type Verdicts = (string | false)[]

function judgeHarm({ kind, trigger }: IsolationPlan, seen: Observations): Verdicts {
  const { isFatal, header } = MISBEHAVIOURS[kind]
  const { exits, failures, unfinished, hasRun } = seen
  const maxExits = isFatal ? (isCall(trigger) ? MAX_CALL_EXITS : MAX_HOURLY_EXITS) : 0
  // An innocent call cannot be told from the guilty one if it was outstanding during two crashes.
  const failed = failures.filter((error) => exits < 2 || !error.includes('two owners'))
  return [
    exits > maxExits && `${exits} processes have exited, but the limit is ${maxExits}`,
    failed.length > 0 && `${failed.length} healthy calls have failed: ${failed[0]}`,
    unfinished > 0 && `${unfinished} healthy operations have never finished`,
    hasRun === Boolean(header) && `the method has ${hasRun ? 'run on a bad record' : 'never run'}`,
  ]
}

function judgeReports({ kind, trigger, count }: IsolationPlan, seen: Observations): Verdicts {
  const { cause, failsPromptly, isSilent } = MISBEHAVIOURS[kind]
  const { outcomes, faults } = seen
  const hasFailedCall = isCall(trigger) && cause !== undefined
  const silence = !isSilent && !hasFailedCall && faults === 0 && 'no fault was reported'
  if (!isCall(trigger)) return [silence]
  // A nested call has the deadline of its parent, whose caller then sees only the timeout.
  const isExpected = ({ error = '', ms }: CallOutcome): boolean => {
    if (cause === undefined) return error === ''
    if (failsPromptly) return cause.test(error) && ms <= PROMPT_MS
    return cause.test(error) || (trigger === 'nested call' && error.includes('timed out'))
  }
  const odd = outcomes.find((outcome) => !isExpected(outcome))
  return [
    silence,
    outcomes.length < count && `${count - outcomes.length} calls have never finished`,
    odd !== undefined && `a call has ended after ${odd.ms} ms with ${odd.error ?? 'a result'}`,
  ]
}

function judgeLatency(_plan: IsolationPlan, { baseline, loaded }: Observations): Verdicts {
  const compare = (operation: Operation): string | false => {
    const [before, after] = [baseline, loaded].map(({ latencies }) => p99(latencies[operation]))
    const change = `from ${before.toFixed(1)} to ${after.toFixed(1)} ms`
    return (
      after > MAX_RATIO * before && `the p99 latency of a healthy ${operation} has risen ${change}`
    )
  }
  const latenessMs = Math.round(Math.max(...loaded.latencies.alarm))
  const extraBytes = Math.round(loaded.bytes - baseline.bytes)
  const unmeasured = [baseline, loaded]
    .flatMap(({ latencies }) => Object.entries(latencies))
    .find(([, values]) => values.length === 0)
  return [
    unmeasured !== undefined && `the latency of a healthy ${unmeasured[0]} was never measured`,
    ...(['call', 'nested call', 'message'] as const).map(compare),
    latenessMs > MAX_ALARM_LATENESS_MS && `a healthy alarm was ${latenessMs} ms late`,
    extraBytes > MAX_EXTRA_BYTES && `each healthy operation has written ${extraBytes} more bytes`,
  ]
}

function judgeCost({ kind }: IsolationPlan, { usages }: Observations): Verdicts {
  const maxBytes = MAX_RUNS * (RECORD_BYTES + (MISBEHAVIOURS[kind].payloadBytes ?? 0))
  const limit = (what: string, max: number, of: (usage: Usage, key: string) => number) => {
    let most = 0
    for (const [key, usage] of usages) most = Math.max(most, of(usage, key))
    return most > max && `one entity has caused ${most} ${what}, but the limit is ${max}`
  }
  // The receiver of a flood has one piece of work for each message.
  const repeats = ({ runs }: Usage, key: string): number => {
    const isFlooded = kind === 'floods a receiver' && key.endsWith('/sink')
    return isFlooded ? runs.length / FLOOD_MESSAGES : mostWithinWindow(runs)
  }
  return [
    limit(`runs in ${RUN_WINDOW_MS} ms`, MAX_RUNS, repeats),
    limit('bytes of writes', maxBytes, ({ bytes }) => bytes),
    limit('loads and commits', MAX_STORE_OPERATIONS, ({ operations }) => operations),
  ]
}

function mostWithinWindow(times: readonly number[]): number {
  let [first, most] = [0, 0]
  for (const [last, time] of times.entries()) {
    while (times[first] <= time - RUN_WINDOW_MS) first++
    most = Math.max(most, last - first + 1)
  }
  return most
}

/** Returns NaN if no operation has finished. */
export function p99(values: readonly number[]): number {
  return Number(values.toSorted((a, b) => a - b)[Math.ceil(0.99 * values.length) - 1])
}
