import { until } from '../support/until.js'

// The part of the stored fixtures that has logs and tasks, and therefore has format 2.

/** Two of these entries fill a page, so the last entry stays in the record. */
const ENTRIES = Array.from({ length: 7 }, (_, index) => `zoë ${index}`.padEnd(4_100, '.'))
/** Trimming deletes the first page, and leaves the second page partly trimmed. */
const TRIMMED = 3

/** Opens the type with the exports of any build. Its tasks and callbacks wait for `mayFinish`. */
export function openDiaries(gyre: any, cluster: any, store: object, mayFinish: unknown): any {
  const work = async ({ attempt }: { attempt: number }, kind: string): Promise<string> => {
    if (kind === 'running') await mayFinish
    if (kind === 'failed') throw Object.assign(new RangeError('out of ink'), { stack: 'at work' })
    return `attempt ${attempt}`
  }

  class Diary extends gyre.Entity {
    state = { ends: [] as unknown[] }
    entries = new gyre.EntityLog(this, 'entries')
    job = new gyre.EntityTask(this, 'job', work, async ({ args, status, result, error }: any) => {
      await mayFinish
      this.state.ends.push([...args, status, result ?? `${error.name}: ${error.message}`])
    })
    write(entries: string[]): void {
      for (const entry of entries) this.entries.append(entry)
    }
    trim(before: number): void {
      this.entries.trim({ before })
    }
    list(): Promise<object[]> {
      return this.entries.read()
    }
    start(kind: string): void {
      this.job.start(kind)
    }
    ends(): unknown[] {
      return this.state.ends
    }
  }

  // The task that fails emits a fault, which would be printed without a listener.
  cluster.on('fault', () => {})
  return gyre.entities(cluster, 'diaries', Diary, { store })
}

const TASK_KINDS = ['running', 'completed', 'failed']

/** Stores a log with pages and a tail, a running task, and two tasks that wait for their callbacks. */
export async function fillDiaries(diaries: any): Promise<void> {
  await diaries.get('log').write(ENTRIES)
  await until(async () => (await diaries.inspect('log')).logs[0].pages === 3)
  await diaries.get('log').trim(TRIMMED)
  for (const kind of TASK_KINDS) {
    await diaries.get(kind).start(kind)
    await until(async () => (await diaries.inspect(kind)).tasks[0].status === kind)
  }
}

/** What `readDiaries` must find after `fillDiaries`. */
export const DIARY_CONTENTS: object = {
  log: [...ENTRIES, 'later'].map((value, position) => ({ position, value })).slice(TRIMMED),
  ends: [
    ['running', 'completed', 'attempt 2'],
    ['completed', 'completed', 'attempt 1'],
    ['failed', 'failed', 'RangeError: out of ink'],
  ],
}

/** Waits for the stored tasks, and then appends to the log and reads it. */
export async function readDiaries(diaries: any): Promise<object> {
  const ends = async (): Promise<unknown[]> => {
    return (await Promise.all(TASK_KINDS.map((kind) => diaries.get(kind).ends()))).flat()
  }
  await until(async () => (await ends()).length >= TASK_KINDS.length)
  await diaries.get('log').write(['later'])
  return { log: await diaries.get('log').list(), ends: await ends() }
}
