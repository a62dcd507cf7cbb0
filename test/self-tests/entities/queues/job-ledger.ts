import { forbid } from '../../../../sim/histories/forbid.js'

/** Identifies a job by its place among the accepted jobs of its key. A job of a rolled-back turn has the place -1. */
export interface Job {
  readonly place: number
  /** Makes a backlog fill several pages. */
  readonly padding: string
}

interface Entry {
  readonly id: string
  /** The highest attempt that has started. */
  attempt: number
  /** Whether an attempt has returned, or has thrown an error that sets the job aside. */
  hasEnded: boolean
}

/** Judges the attempts of one key's jobs from outside the cluster. */
export class JobLedger {
  /** The number of jobs whose clients have received a confirmation. */
  accepted = 0
  private readonly key: string
  /** The jobs in the order in which they have started. A replayed job has a second entry. */
  private readonly entries: Entry[] = []
  /** The places of the jobs that are replayed after all others. */
  private replayed: readonly number[] | undefined

  constructor(key: string) {
    this.key = key
  }

  /**
   * Returns a function that reports the end of the attempt. `isDisturbed` tells whether a fault may have
   * caused a repetition.
   * @throws Error if the attempt must not start
   */
  started(place: number, id: string, attempt: number, isDisturbed: boolean): () => void {
    const { entries } = this
    const title = `job ${place} of ${this.key}`
    forbid(place < 0, `a job of ${this.key} has run, although its turn was rolled back`)
    const index = this.replayed ? this.accepted + this.replayed.indexOf(place) : place
    if (index >= entries.length) {
      const isDue = index === entries.length && entries.at(-1)?.hasEnded !== false
      forbid(!isDue, `${title} has overtaken an earlier job`)
      entries.push({ id: entries[place]?.id ?? id, attempt: 0, hasEnded: false })
    }
    const entry = entries[index]
    forbid(entry.id !== id, `${title} has two ids`)
    forbid(entry.hasEnded && !isDisturbed, `${title} was repeated without a fault`)
    // A paused member can start an abandoned attempt late, but no owner may claim a further attempt.
    const isReopened = index < entries.length - 1 && attempt >= entry.attempt
    forbid(isReopened, `${title} was repeated after a later job had started`)
    entry.attempt = Math.max(entry.attempt, attempt)
    return () => void (entry.hasEnded = true)
  }

  expectReplay(places: readonly number[]): void {
    this.replayed = places
  }

  /** @throws Error unless every job has ended */
  audit(): void {
    const expected = this.accepted + (this.replayed?.length ?? 0)
    const ended = this.entries.filter(({ hasEnded }) => hasEnded).length
    forbid(ended !== expected, `${ended} jobs of ${this.key} have run instead of ${expected}`)
  }
}
