import {
  MARK_POLL_MS,
  type MarkMessage,
  type MarksHost,
  type Participant,
  VersionMarks,
} from '../../../rings/ownership/index.js'
import type { Runtime } from '../../../runtime/index.js'

/** Under load, an owner finds many slots in quick succession. They share one update of the placement. */
const BATCH_MS = 20

interface VersionRunnerDeps extends MarksHost {
  readonly id: string
  readonly slots: number
  readonly runtime: Pick<Runtime, 'after'>
  /** Requests an update of the placement, which then calls `restrictionsFor`. */
  readonly marksChanged: () => void
}

/** Connects the `VersionMarks` of a ring to timers. */
export class VersionRunner {
  readonly marks: VersionMarks
  private readonly deps: VersionRunnerDeps
  private cancelPoll: (() => void) | undefined
  private cancelBatch: (() => void) | undefined

  constructor(deps: VersionRunnerDeps) {
    this.deps = deps
    this.marks = new VersionMarks(deps.id, deps.slots, deps)
  }

  /** `members` is undefined if the members have not changed. */
  restrictionsFor(members: readonly Participant[] | undefined): VersionMarks['restrictions'] {
    const { marks } = this
    if (members !== undefined) marks.follow(members)
    marks.update()
    this.schedulePoll()
    return marks.restrictions
  }

  mark(slot: number, version: number): void {
    if (this.marks.mark(slot, version)) this.scheduleBatch()
  }

  /** Returns false if the message is invalid. */
  receive(from: string, message: MarkMessage): boolean {
    const result = this.marks.receive(from, message)
    if (result === 'changed') this.scheduleBatch()
    return result !== 'invalid'
  }

  stop(): void {
    this.cancelPoll?.()
    this.cancelBatch?.()
  }

  private scheduleBatch(): void {
    this.cancelBatch ??= this.deps.runtime.after(BATCH_MS, () => {
      this.cancelBatch = undefined
      this.deps.marksChanged()
    })
  }

  private schedulePoll(): void {
    if (!this.marks.isActive) return
    this.cancelPoll ??= this.deps.runtime.after(MARK_POLL_MS, () => {
      this.cancelPoll = undefined
      this.marks.poll()
      this.schedulePoll()
    })
  }
}
