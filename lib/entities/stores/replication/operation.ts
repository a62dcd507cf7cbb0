import type { Row } from './messages.js'

/**
 * How an operation ended.
 *
 * - `done`: the load or commit succeeded.
 * - `conflict`: the stored etag differed, and nothing was written.
 * - `unknown`: an earlier attempt may have written the row, and that can no longer be determined.
 * - `retry`: this replica cannot finish the operation. Execute it again on the slot's primary.
 */
export type Outcome = 'done' | 'conflict' | 'unknown' | 'retry'

/** A load or a compare-and-set of one key. The primary fills in the result. */
export interface Operation {
  /** A number by which the caller can recognise the operation. The replica ignores it. */
  id: number
  readonly kind: 'load' | 'commit'
  readonly slot: number
  readonly key: string
  /** The etag that a commit expects, or undefined if it expects no row. */
  readonly etag: string | undefined
  /** The row that a commit writes. Null deletes the key, and undefined only compares the etag. */
  readonly row: Row | null | undefined
  /** Whether some attempt may already have written `row`. */
  mayHaveWritten: boolean
  /** The result, which is final once the operation appears in `Outbox.finished`. */
  outcome: Outcome
  /** The row that a load found. */
  found: Row | undefined
  /** The number of replicas that have yet to confirm the current attempt. */
  unconfirmed: number
}

/** Creates an operation that has not been attempted yet. */
export function newOperation(
  kind: Operation['kind'],
  slot: number,
  key: string,
  etag?: string,
  row?: Row | null,
): Operation {
  return {
    id: 0,
    kind,
    slot,
    key,
    etag,
    row,
    mayHaveWritten: false,
    outcome: 'retry',
    found: undefined,
    unconfirmed: 0,
  }
}
