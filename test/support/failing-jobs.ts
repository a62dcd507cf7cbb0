import { once } from 'node:events'
import { Entity, EntityTask, type ListedTask } from '../../lib/entities/index.js'

export const KEEP_MS = 1_500_000

/** What the jobs of a test have done, and how they behave. */
export class Site {
  isDown = true
  /** Each entry is the key of a job, followed by its argument. */
  readonly runs: string[] = []
  /** Each entry is the key of a job, followed by the status that its callback has received. */
  readonly callbacks: string[] = []
  hangs = false
}

/** The key of a job decides what its callback does. */
export class Job extends Entity<Site> {
  state = { status: 'new', ends: [] as string[] }
  run: EntityTask<Job, [string], void> = new EntityTask(
    this,
    'run',
    async ({ env, key, signal }, input) => {
      env.runs.push(`${key} ${input.slice(0, 10)}`)
      if (env.hangs) await once(signal, 'abort')
      if (env.isDown) throw new Error(`503 for ${key}`)
    },
    ({ status, args }) => {
      this.env.callbacks.push(`${this.key} ${status}`)
      if (this.key.includes('stuck')) throw new Error('the callback is broken')
      const isFirst = this.state.status === 'queued'
      this.state.status = status
      this.state.ends.push(status)
      if (this.key.includes('restart') && isFirst) this.run.start(args[0])
      if (this.key.includes('alarm')) this.setAlarm(Date.now() + 30 * KEEP_MS)
      if (this.key.includes('destroy')) this.destroy()
    },
    { keepFailedMs: KEEP_MS },
  )
  other: EntityTask<Job, [], void> = new EntityTask(
    this,
    'other',
    () => {
      throw new Error('not kept')
    },
    () => {},
  )

  submit(input = 'input'): void {
    this.state.status = 'queued'
    this.run.start(input)
  }
  submitOther(): void {
    this.other.start()
  }
  status(): string {
    return this.state.status
  }
  remove(): void {
    this.destroy()
  }
  alarm(): void {}
}

export async function keysOf(tasks: AsyncIterable<ListedTask>): Promise<string[]> {
  const keys: string[] = []
  for await (const { key } of tasks) keys.push(key)
  return keys.toSorted()
}
