import type { Observer } from '../world/observer.js'
import type { DatagramDecoder } from './datagram-decoder.js'
import type { World } from '../world/world.js'

/**
 * How often a safety check runs: on every `change` of a membership view, on every `packet` and
 * tick, once per `second` of virtual time, or once at the `end`. The `packet` checks cost about as
 * much CPU time as the protocol itself.
 */
export type CheckFrequency = 'change' | 'packet' | 'second' | 'end'

/** A failed check in a simulation run. */
export interface Violation {
  /**
   * The name of the check, such as `S11`, `R8` or `L4`. The name is `gate` if a metric exceeded its
   * limit. `gyre sim list checks` describes all checks.
   */
  readonly check: string
  /** The virtual time of the violation, in milliseconds. */
  readonly atMs: number
  /**
   * The index of the node on which the violation was detected, or -1 if no single node is involved.
   */
  readonly observer: number
  /** The index of the member that the violation concerns, or -1 if no single member is involved. */
  readonly subject: number
  readonly what: string
  /** The stack frames and causes of an error that the code of a simulation has thrown. */
  readonly stack?: string
}

/**
 * The part of a simulation that checks can inspect. Both `World` and the clusters of `simulate()`
 * provide this interface. In every member table, member index i refers to node i.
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

/** Gives a check access to the simulation and a way to report violations. */
export interface CheckContext {
  readonly world: CheckedWorld
  /** A decoder shared by all checks, so that each datagram is decoded only once. */
  readonly decoder: DatagramDecoder
  report(check: string, observer: number, subject: number, what: string): void
}

/**
 * The state of one check during one run. In addition to the observer hooks, a check can have hooks
 * that are called once per virtual second and at the end of the run.
 */
export interface RunningCheck extends Observer {
  second?(): void
  end?(): void
}

/**
 * A safety check, which verifies an invariant that must hold at all times. `start` sets the check
 * up for one run.
 */
export interface Check {
  readonly name: string
  readonly says: string
  readonly frequency: CheckFrequency
  /**
   * The maximum number of nodes for this check. Larger simulations skip the check because it would
   * be too slow.
   */
  readonly maxNodes?: number
  start(scene: CheckContext): RunningCheck
}
