import { type Call, FLAG } from '../../calls/call.js'
import { type Entity, turnOf } from '../../definition/entity.js'
import { JOB_TASK } from '../../records/stored-jobs.js'
import type { StoredTurn, Work } from '../../work/work-host.js'
import { declarationOf } from '../declaration/task-declarations.js'
import { TurnTasks } from '../declaration/turn-tasks.js'

export const COMPLETION_CALL: Partial<Call> = { method: `${JOB_TASK}.onEnd`, flags: FLAG.durable }

/**
 * Runs the callback of a completed job without storing the outcome first, so that one commit ends the job
 * and claims its successor. An ordinary callback needs a claim that reveals a crash, but this callback is
 * gyre's own code. A turn that fails leaves no trace, and its worker then stores the outcome as usual.
 */
export class JobCompletion implements StoredTurn {
  readonly isCurrent: (work: Work) => boolean

  /** `isCurrent` returns whether the working copy still has the claim of the run that has completed. */
  constructor(isCurrent: (work: Work) => boolean) {
    this.isCurrent = isCurrent
  }

  body(this: Entity): unknown {
    turnOf(this).part(TurnTasks).takeCompleted(JOB_TASK)
    return declarationOf(this, JOB_TASK).onEnd?.({ status: 'completed' } as never)
  }

  identify(): never {
    throw new Error('the callback of a job makes no nested calls')
  }

  findIn(): undefined {}

  begin(): undefined {}

  withdraw(): undefined {}

  end(): undefined {}
}
