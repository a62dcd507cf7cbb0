import type { GyreError } from '../../../base/error.js'
import type { Place } from '../../work/pool.js'
import type { Declaration } from '../declaration/task-declarations.js'
import type { Follower, RunOrder } from '../protocol/run-messages.js'
import type { TypeHosts } from '../protocol/type-hosts.js'
import type { HealthState } from '../runner/runner-health.js'

/** The right to start a function. It is a place on the owner, or a runner's reservation. */
export type Room =
  | { readonly run?: undefined; readonly place: Place; readonly declaration: Declaration }
  | { readonly run: string }

/** Waiting tasks of one name, as the search for their runners sees them. */
export interface Demand {
  readonly name: string
  readonly size: number
  /** Returns the task that would get a place of this member. */
  next(member: string): Wanted | undefined
  /** Returns the tasks that one `want` to this member names, in their order. */
  upcoming(member: string): readonly Wanted[]
  /** Gives a member's reservation to the next task. Returns false if no task is waiting for that member. */
  offer(member: string, run: string, isProbe: boolean): boolean
}

export interface Wanted {
  readonly key: string
  /** The task with the lowest rank gets a runner's place. */
  readonly rank: number
}

/** Requests places from the other members while a demand has tasks. */
export interface Search {
  /** Whether another member may take the tasks once it has room, as far as this member knows. */
  readonly hasTaker: boolean
  added(): void
  /** Reports that a task may now have a lower rank, or may go to a further member. */
  changed(): void
  emptied(): void
}

/** The processes that run tasks with `runOn: 'any'`, including this process, as an owner sees them. */
export interface Sharing {
  readonly hosts: TypeHosts
  /** The number of this member's places whose functions have not started. */
  readonly reserved: number
  /** Changes whenever a waiting task is seen to have started on another member. */
  readonly progress: number
  /** Returns whether this member takes fewer tasks of this name, because its attempts keep failing. */
  healthStateOf(name: string): HealthState
  /** Takes over a granted place of this member, and returns the id for a claim. */
  reserve(place: Place, name: string, declaration: Declaration): string
  search(demand: Demand): Search
  /** Starts a run whose claim has been committed. Returns a function that stops following the run. */
  start(order: RunOrder, follower: Follower): () => void
  /** Follows a run that another worker has claimed. Returns a function that stops following the run. */
  adopt(run: string, follower: Follower): () => void
  /** Queries the runner of a run soon. Returns false unless the run is being followed over a link. */
  check(run: string): boolean
  /** Aborts a run or frees its reservation, and lets the runner forget the outcome. */
  stop(run: string, reason?: () => GyreError): void
}
