/** Shared state: the key-value entries that each member publishes to all other members. */
export type { Fact, Facts } from './facts.js'
export { MAX_STATE_BYTES, SharedStateStore, type StateChange } from './shared-state-store.js'
