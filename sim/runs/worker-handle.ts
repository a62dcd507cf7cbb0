import { UnloadableError } from './module-run.js'
import { type Subordinate, type SubordinateKind, startSubordinate } from './subordinate.js'
import type { SweepRequest, SweepResponse, SweepWorkerMessage } from './sweep-worker.js'
import type { SweepJob } from './sweep.js'
import { encodeToken } from './token.js'

/**
 * Time allowed for loading a user's simulation. It applies only if runs have a time limit. If
 * loading takes longer, the run is reported as hung.
 */
const LOAD_TIMEOUT_MS = 30_000

type WorkerEvent = SweepWorkerMessage | 'exit' | { readonly error: unknown }

/** Sends runs to one thread or process, one at a time, and enforces their time limit. */
export class WorkerHandle {
  state: 'starting' | 'ready' | 'stopped' = 'starting'
  private receive: ((event: WorkerEvent) => void) | undefined
  private readonly worker: Subordinate

  constructor(kind: SubordinateKind) {
    this.worker = startSubordinate(kind, new URL('./sweep-worker.js', import.meta.url))
    this.worker.on('message', (message: SweepWorkerMessage) => this.receive?.(message))
    this.worker.on('error', (error: unknown) => this.receive?.({ error }))
    this.worker.on('exit', () => {
      this.state = 'stopped'
      this.receive?.('exit')
    })
  }

  /** Rejects if the simulation cannot be loaded, or if the worker has an uncaught error. */
  run(request: SweepRequest, wallMs: number): Promise<SweepResponse> {
    return new Promise((resolve, reject) => {
      let timer: NodeJS.Timeout | undefined
      const abandon = (what: string): void => {
        this.state = 'stopped'
        resolve(unfinished(request.job, what))
      }
      const limit = (ms: number): void => {
        if (ms < Infinity) timer = setTimeout(abandon, ms, `timed out after ${ms / 1_000} s`)
      }
      this.receive = (event) => {
        clearTimeout(timer)
        if (event === 'ready') {
          this.state = 'ready'
          this.worker.post(request)
          limit(Math.max(wallMs, LOAD_TIMEOUT_MS))
        } else if (event === 'begins') limit(wallMs)
        else if (event === 'exit') abandon('the simulation terminated its worker thread')
        else if ('summary' in event) resolve(event)
        else reject('error' in event ? event.error : new UnloadableError(event.unloadable))
      }
      if (this.state !== 'starting') this.receive(this.state === 'ready' ? 'ready' : 'exit')
    })
  }

  stop(): Promise<unknown> {
    return this.worker.terminate()
  }
}

/** Builds the response for a run that timed out or terminated its thread. */
function unfinished({ plan, seed, expect }: SweepJob, what: string): SweepResponse {
  const first = { check: 'wall', atMs: 0, observer: -1, subject: -1, what }
  const token = encodeToken({ plan, seed, check: 'wall', hash: '', expect })
  const nothing = { hash: '', virtualMs: 0, events: 0, met: [], figures: {} }
  return { summary: { seed, verdict: 'liveness', ...nothing, first, token }, isClean: false }
}
