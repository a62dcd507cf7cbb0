import type { Call, Outcome } from '../calls/call.js'
import type { Entity } from '../definition/entity.js'
import type { EntityRecord } from '../records/entity-record.js'
import type { StoredTasks } from '../records/stored-tasks.js'
import type { Connection } from '../sockets/socket-registry.js'

// The host knows only these interfaces of the folder `tasks`.

/** The part of a call's identity that its nested calls inherit. */
export type Identity = Pick<Call, 'caller' | 'seq' | 'rootFloor' | 'flags' | 'finished'>

/** A call, which a task on this member may have made. */
export interface TaskCall extends Call {
  readonly task?: {
    /**
     * Called before the turn would start, and may replace `record.tasks`. The turn starts only if no
     * outcome is returned.
     */
    readonly prepare: (record: EntityRecord) => Outcome | undefined
    /** Runs in place of a method. */
    readonly body?: (this: Entity) => unknown
    /** Returns the identity of the nested calls, and may store it in `record.tasks`. */
    readonly identify?: (record: EntityRecord, hasCrashed: boolean) => Identity
  }
}

/** Runs the tasks of the entities that this member owns. */
export interface TaskService {
  /** Reports the tasks of a record that the store has just confirmed. */
  confirmed(key: string, tasks: StoredTasks | undefined): void
  /** Returns a claim that a turn commits with a task, so that no second commit delays its start. */
  claimFor(key: string, isCallback: boolean): string | undefined
  wallMs(): number
  /** Sends the retained broadcasts of a running task. */
  replay(key: string, name: string, connection: Connection): void
  /** Returns the numbers of tasks that are running, and that are waiting because of `maxTasks`. */
  gauges(): { readonly runningTasks: number; readonly waitingTasks: number }
  close(): void
}
