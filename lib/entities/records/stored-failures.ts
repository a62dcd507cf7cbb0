import { attempt } from '../../base/attempt.js'
import { type StoredLogs, endOf } from './stored-logs.js'
import type { ValueCodec } from './value-codec.js'

export const FAILED_LOG = 'failed'
/** Stands for the failed jobs of a key, as a kept task. Retrying that task replays them. */
export const REPLAY_TASK = 'replay'

/** The part of a queue's state that describes its failed jobs. */
export interface FailedJobsState {
  /**
   * Is added to the positions of the log. The log starts again once a key is empty, and an outdated position
   * must not select another job then.
   */
  offset: number
  /** The positions of the failures that are gone, but that follow a remaining failure in the log. */
  removed: number[]
}

/** Describes the jobs that are set aside, without a turn. A state that cannot be decoded is ignored. */
export function failuresIn(
  codec: ValueCodec,
  { state = '', logs }: { readonly state?: string; readonly logs?: StoredLogs | undefined },
): (FailedJobsState & { readonly size: number }) | undefined {
  const log = logs?.[FAILED_LOG]
  if (log === undefined || log.start === endOf(log)) return undefined
  const decoded = attempt(() => codec.decode(state)) as Partial<FailedJobsState> | undefined
  const { offset = 0, removed = [] } = decoded ?? {}
  return { offset, removed, size: Math.max(0, endOf(log) - log.start - removed.length) }
}
