import { type Kind, MISBEHAVIOURS } from './misbehaviours.js'

const KINDS = Object.keys(MISBEHAVIOURS) as Kind[]
const TRIGGERS = ['call', 'nested call', 'alarm', 'message'] as const
const STORES = ['database', 'memory'] as const

/** How long the healthy keys are measured beside the misbehaving ones. It exceeds a call's timeout. */
export const WINDOW_MS = 40_000
/** The mean interval between healthy operations. They rarely overlap, so a longer one is comparable. */
export const INTERVAL_MS = 20
export const HOUR_MS = 3_600_000
/** The shortest delay lets a process return before the other members have detected its exit. */
const RESTART_DELAYS_MS = [5_000, 200, 1_000]
const LIVENESS_DELAYS_MS = [10_000, 20_000, 40_000]

/** The number of combinations. The seeds from 1 to this number enumerate them. */
export const ISOLATION_CASES: number = KINDS.length * TRIGGERS.length * STORES.length

/** The parameters of one seed of the isolation check. */
export interface IsolationPlan {
  readonly kind: Kind
  /** The kind of work that runs the misbehaving method. */
  readonly trigger: (typeof TRIGGERS)[number]
  readonly store: (typeof STORES)[number]
  /** The number of misbehaving entities. */
  readonly count: number
  /** How long they misbehave. */
  readonly durationMs: number
  /** The mean interval between two operations on healthy keys. */
  readonly intervalMs: number
  /** How long the supervisor takes to replace a process that has exited or is blocked. */
  readonly restartMs: number
  /** The `timeoutMs` of the type. A short run needs a shorter timeout than the default. */
  readonly timeoutMs?: number | undefined
}

/** Returns the combination that a seed stands for. Every second round has only one bad entity. */
export function isolationPlan(seed: number): IsolationPlan {
  let rest = (seed + 2 * ISOLATION_CASES - 1) % (2 * ISOLATION_CASES)
  const next = <T>(values: readonly T[]): T => {
    const value = values[rest % values.length]
    rest = Math.floor(rest / values.length)
    return value
  }
  const [kind, trigger, store] = [next(KINDS), next(TRIGGERS), next(STORES)]
  const { count, isFatal } = MISBEHAVIOURS[kind]
  const durationMs = isFatal && !isCall(trigger) ? HOUR_MS : WINDOW_MS
  const delays = kind === 'blocks its process' ? LIVENESS_DELAYS_MS : RESTART_DELAYS_MS
  const timing = { durationMs, intervalMs: INTERVAL_MS, restartMs: delays[seed % delays.length] }
  return { kind, trigger, store, count: next([count, 1]), ...timing }
}

/** Returns whether a caller waits for the outcome. Otherwise, gyre retries in the background. */
export function isCall(trigger: IsolationPlan['trigger']): boolean {
  return trigger.endsWith('call')
}

/** Describes a plan, for the message of a violation. */
export function describeIsolation({ kind, trigger, store, count }: IsolationPlan): string {
  return `${count} × an entity that ${kind} in its ${trigger}, ${store} store`
}
