import { type Entity, turnOf } from '../../definition/entity.js'
import type { TurnPart } from '../../definition/turn-part.js'
import { failureOf } from '../../calls/failure.js'
import type { EntityRecord } from '../../records/entity-record.js'
import { forgetKept, keep } from '../../records/kept-tasks.js'
import { type StoredTask, bytesOfTasks, newTask, withOutcome } from '../../records/stored-tasks.js'
import type { Turn } from '../../turns/turn.js'
import { TurnTasks } from './turn-tasks.js'

/** Adds a kept task to an entity, as if its task `name` had failed without arguments after `attempts` attempts. */
export function keepFailedTask(
  entity: Entity,
  name: string,
  error: string,
  attempts: number,
): void {
  const task = { ...newTask([], Date.now()), attempt: attempts }
  const outcome = { status: 'failed', error: failureOf(new Error(error)) } as const
  turnOf(entity).part(FailedTasks).tasks.set(name, withOutcome(task, outcome))
}

/** Removes the kept task of this name, if the entity has one. */
export function forgetFailedTask(entity: Entity, name: string): void {
  turnOf(entity).part(FailedTasks).tasks.set(name, undefined)
}

/** In the callback of a task, returns what `continueIds` needs to repeat the task's work later. */
export function idsAtOfEndedTask(entity: Entity): number {
  return turnOf(entity).part(TurnTasks).idsAtOfTaken()
}

/** Declares that the task which this turn has started repeats the work of an earlier task. */
export function continueIds(entity: Entity, name: string, idsAt: number | undefined): void {
  if (idsAt !== undefined) turnOf(entity).part(TurnTasks).amend(name, { idsAt })
}

class FailedTasks implements TurnPart {
  readonly hasChanges = true
  readonly tasks = new Map<string, StoredTask | undefined>()
  private readonly turn: Turn

  constructor(turn: Turn) {
    this.turn = turn
  }

  growth(): number {
    return bytesOfTasks({ kept: [...this.tasks.values()].filter((task) => task !== undefined) })
  }

  apply(record: EntityRecord): boolean {
    // The lane discards the kept tasks of a record that has no state yet.
    record.state = this.turn.state
    for (const [name, task] of this.tasks) {
      forgetKept(record, name)
      if (task !== undefined) keep(record, name, task, task.startedAt, Infinity)
    }
    return true
  }
}
