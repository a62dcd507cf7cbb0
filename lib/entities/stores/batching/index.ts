export { RETRY, SPLIT, type Outcome } from './batch-queue.js'
export {
  BatchedTable,
  MAX_LOAD_BYTES,
  newerLayoutError,
  resolveTimeout,
  type Change,
  type RowServer,
} from './batched-table.js'
export { listFromIndex } from './index-listing.js'
export { encodeText } from './stored-text.js'
