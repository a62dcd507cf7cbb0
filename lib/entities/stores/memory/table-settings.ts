import type { EntityStoreContext } from '../entity-store.js'

/** The context and the validated options of one table of the memory store. */
export interface TableSettings extends EntityStoreContext {
  readonly backups: number
  readonly minMembers: number
  readonly lossAfterMs: number
  readonly quorumWaitMs: number
}
