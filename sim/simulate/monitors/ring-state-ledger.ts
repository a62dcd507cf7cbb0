import { SlotStateLedger } from './slot-state-ledger.js'

/** Records the state transfers of one ring. The monitors of all ring members share one instance. */
export class RingStateLedger {
  readonly name: string
  readonly drainMs: number
  readonly slots: Map<number, SlotStateLedger> = new Map()
  /**
   * The digests of all states that `release` hooks have returned, grouped by their length in bytes.
   */
  readonly packed: Map<number, Set<string>> = new Map()
  /** When a state transfer hook last started or finished. */
  hookMs = 0

  constructor(name: string, drainMs: number) {
    this.name = name
    this.drainMs = drainMs
  }

  slot(slot: number): SlotStateLedger {
    if (!this.slots.has(slot)) this.slots.set(slot, new SlotStateLedger())
    return this.slots.get(slot) as SlotStateLedger
  }
}
