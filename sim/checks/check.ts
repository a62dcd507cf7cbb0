import type { Observer } from '../world/observer.js'
import type { DatagramDecoder } from './datagram-decoder.js'
import type { World } from '../world/world.js'

/**
 * When a check runs: at each `change` of a view; at each `packet` and tick, which costs as much as the
 * protocol itself; each `second` of virtual time; once at the `end`.
 */
export type CheckFrequency = 'change' | 'packet' | 'second' | 'end'

/** A rule that was broken in a run. */
export interface Violation {
  /** The check's name: S1…S26, L1…L14, R1…R19; or `gate`: a figure above its bound. */
  readonly check: string
  /** Virtual milliseconds. */
  readonly atMs: number
  /** The node at which it showed; −1: none. */
  readonly observer: number
  /** The member that it is about; −1: none. */
  readonly subject: number
  readonly what: string
}

/**
 * What checks see of a world: of `World`, or of the clusters in a user's test. Slot i of every table is
 * node i.
 */
export type CheckedWorld = Pick<
  World,
  | 'clockOf'
  | 'clusterOf'
  | 'id'
  | 'indexOf'
  | 'network'
  | 'engine'
  | 'nodes'
  | 'now'
  | 'observe'
  | 'protocolOf'
  | 'running'
  | 'standing'
  | 'startedTogether'
  | 'time'
  | 'truth'
  | 'up'
  | 'waiting'
>

/** What a check sees of a run, and where it reports. */
export interface CheckContext {
  readonly world: CheckedWorld
  /** Decodes datagrams, each only once for all checks. */
  readonly decoder: DatagramDecoder
  report(check: string, observer: number, subject: number, what: string): void
}

/** A check during a run: an observer that is also called each second and at the end. */
export interface RunningCheck extends Observer {
  second?(): void
  end?(): void
}

/** A rule that must always hold. `begin` starts to check it in one run. */
export interface Check {
  readonly name: string
  readonly says: string
  readonly frequency: CheckFrequency
  /** Left out in worlds with more nodes than this: it would cost too much. */
  readonly maxNodes?: number
  start(scene: CheckContext): RunningCheck
}
