import type { Pace } from '../../../base/pace.js'
import type { RingKey } from '../../../rings/placement/index.js'
import type { SlotContext } from './owned-slot.js'

/** The user's work for a slot. Work without a `pace` never passes a hold. */
export interface Work<T> {
  (own: SlotContext): T | Promise<T>
  pace?: Pace | undefined
  /** The work must not overtake held work that has the same sender and key. */
  order?: { readonly from: string; readonly key: RingKey } | undefined
}

/** Returns work that calls `before` first, and that a hold treats like the given work. */
export function precede<T>(work: Work<T>, before: () => void): Work<T> {
  const preceded = (own: SlotContext): T | Promise<T> => {
    before()
    return work(own)
  }
  preceded.pace = work.pace
  preceded.order = work.order
  return preceded
}
