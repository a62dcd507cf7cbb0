export { BatchQueue, RETRY, SPLIT, withTimeout, type Outcome } from './batch-queue.js'
export {
  BatchedTable,
  MAX_LOAD_BYTES,
  newerLayoutError,
  resolveMayLoseWrites,
  resolveTimeout,
  type Change,
  type RowServer,
} from './batched-table.js'
export { logClientWarnings, warnAboutClient } from './client-warnings.js'
export { listFromIndex } from './index-listing.js'
export { WakeBand, type WakeRange } from './wake-band.js'
export { decodeText, encodeText } from './stored-text.js'
