import { Entity, EntityTask } from '../../../../lib/entities/index.js'
import { sleep } from '../../members.js'

// The import of the guide to tasks, which saves each page through `self` and sends the page on.

export interface Job {
  readonly pages: number
  readonly pageMs: number
  /** How long the first attempt continues after its last call. */
  readonly restMs?: number
  /** Whether the function continues before a call has been confirmed. */
  readonly isPipelined?: boolean
  /** Whether the function throws at the end of its first attempt. */
  readonly fails?: boolean
}

interface ImportState {
  saved: number[]
  received: number[]
  status?: string
  attempt?: number
}

async function importPages({ self, attempt, signal, env }: any, job: Job): Promise<number> {
  signal.addEventListener('abort', () => env.aborts?.push(signal.reason.message))
  const calls: Promise<void>[] = []
  for (let page = await self.nextPage(); page < job.pages; page++) {
    await sleep(job.pageMs)
    const call = self.save(page)
    if (job.isPipelined) calls.push(call.catch(() => {}))
    else await call
  }
  await Promise.all(calls)
  if (attempt === 1) await sleep(job.restMs ?? 0)
  if (job.fails && attempt === 1) throw new Error('the source has gone')
  return attempt
}

export class Import extends Entity {
  state: ImportState = { saved: [], received: [] }
  owner = new EntityTask(this, 'owner', importPages, this.ended, { runOn: 'owner' })
  any = new EntityTask(this, 'any', importPages, this.ended, { runOn: 'any' })

  start(runOn: 'owner' | 'any', job: Job): void {
    this[runOn].start(job)
  }

  nextPage(): number {
    return (this.state.saved.at(-1) ?? -1) + 1
  }

  save(page: number): void {
    this.state.saved.push(page)
    this.send<Import>((this.env as any).imports, targetOf(this.key)).receive(page)
  }

  receive(page: number): void {
    this.state.received.push(page)
  }

  read(): ImportState {
    return this.state
  }

  private ended({ status, result }: any): void {
    Object.assign(this.state, { status, attempt: result })
  }
}

export const targetOf = (key: string): string => `${key}/target`
