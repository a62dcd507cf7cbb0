import type { MemoryAccount } from '../../../base/load/memory-account.js'
import type { Row } from './messages.js'
import { SlotRows } from './slot-rows.js'

type Account = Pick<MemoryAccount, 'chargeStored'>

/** The rows of a slot. Only `TableRows` may add one, because all empty slots share one object. */
export type StoredSlot = Omit<SlotRows, 'put'>

/** A replica's copy of each slot. Most slots of a small table are empty, and need no object of their own. */
export class TableRows {
  private readonly account: Account | undefined
  private readonly empty = new SlotRows()
  private readonly bySlot: SlotRows[]

  constructor(slots: number, account?: Account) {
    this.account = account
    this.bySlot = Array<SlotRows>(slots).fill(this.empty)
  }

  get slots(): readonly StoredSlot[] {
    return this.bySlot
  }

  /** Stores a row, or deletes the key if `row` is undefined. */
  put(slot: number, key: string, row: Row | undefined): void {
    if (this.bySlot[slot] === this.empty) this.bySlot[slot] = new SlotRows(this.account)
    this.bySlot[slot].put(key, row)
  }

  clear(slot: number): void {
    this.bySlot[slot].clear()
    this.bySlot[slot] = this.empty
  }
}
