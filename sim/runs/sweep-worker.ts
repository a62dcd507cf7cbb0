import { HAS_NODE_INTERNALS } from '../sockets/node-internals.js'
import { UnloadableError } from './module-run.js'
import { serveParent } from './subordinate.js'
import { sweepAfterLoading, type RunSummary, type SweepJob } from './sweep.js'
import { ThreadCleaner } from './thread-cleaner.js'

export interface SweepRequest {
  readonly job: SweepJob
  /** Whether the worker must try to undo the run afterwards. */
  readonly cleans: boolean
  /** The value of `catalogue.module` in the parent. */
  readonly preload?: string | undefined
}

export interface SweepResponse {
  readonly summary: RunSummary
  /** Whether the worker has undone the run. */
  readonly isClean: boolean
}

/**
 * A message from a worker. `ready` means that the worker can accept work, and `begins` means that a
 * run is starting. `unloadable` is the reason why the worker cannot load the user's simulation.
 */
export type SweepWorkerMessage =
  | 'ready'
  | 'begins'
  | { readonly unloadable: string }
  | SweepResponse

let cleaner: ThreadCleaner | undefined

const post: (message: SweepWorkerMessage) => void = serveParent(
  async ({ job, cleans, preload }: SweepRequest) => {
    if (preload !== undefined) (await import(preload)).registerSelfTests()
    if (cleans && HAS_NODE_INTERNALS) cleaner ??= new ThreadCleaner()
    const stopWatching = cleaner?.watchLoading()
    try {
      const summary = await sweepAfterLoading(job, () => {
        stopWatching?.()
        post('begins')
      })
      post({ summary, isClean: cleaner?.clean() ?? false })
    } catch (error) {
      if (!(error instanceof UnloadableError)) throw error
      post({ unloadable: error.message })
    }
  },
)
post('ready')
