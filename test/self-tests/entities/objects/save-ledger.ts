import type { EntityRow } from '../../../../lib/entities/index.js'
import { forbid } from '../../../../sim/histories/forbid.js'

/** An item may be lost if it was acknowledged within one interval and one save before a fault. */
const MAX_LOST_AGE_MS = 1_250

/** An item that a client has appended. It is confirmed if its response has awaited `save()`. */
interface Item {
  readonly id: number
  readonly isConfirmed: boolean
  readonly at: number
}

/** One event, as far as it decides what may be lost. */
export interface Incident {
  readonly name: string
  readonly startedAt: number
  /** Whether the members lose nothing, lose items but survive to report that, or die. */
  readonly kind: 'planned' | 'contest' | 'crash'
}

/** Judges the saves and the acknowledged items from outside the cluster. */
export class SaveLedger {
  acknowledged: Item[] = []
  hasReportedLoss = false
  private readonly saves = new Map<string, { version: string; items: readonly number[] }>()

  /** Every stored snapshot must contain all items of the snapshot that it replaces. */
  committed(key: string, row: EntityRow): void {
    const { writer, count, data } = JSON.parse(row.data).state?.snapshot ?? {}
    // The items of a large snapshot are in its parts, and are judged when they are read.
    if (!data) return
    const [version, { items }] = [`${writer} ${count}`, JSON.parse(data)]
    const known = this.saves.get(key) ?? { version, items }
    const isUnchanged = key.includes('still')
    forbid(isUnchanged && known.version !== version, `${key} was saved, but has not changed`)
    // The reports of two members can arrive in either order.
    const last = Math.min(known.items.length, items.length) - 1
    forbid(known.items[last] !== items[last], `a save of ${key} has replaced a newer save`)
    if (items.length >= known.items.length) this.saves.set(key, { version, items })
  }

  /** `present` contains the items of all lists after the recovery. */
  audit({ name, startedAt, kind }: Incident, present: ReadonlySet<number>): void {
    for (const { id, isConfirmed, at } of this.acknowledged) {
      if (present.has(id)) continue
      const ageMs = Math.round(startedAt - at)
      forbid(isConfirmed, `a ${name} has lost the confirmed item ${id}`)
      forbid(kind === 'planned', `a ${name} has lost item ${id}`)
      forbid(ageMs > MAX_LOST_AGE_MS, `a ${name} has lost item ${id}, which was ${ageMs} ms old`)
      forbid(kind === 'contest' && !this.hasReportedLoss, `a ${name} has lost item ${id} silently`)
    }
    this.acknowledged = this.acknowledged.filter(({ id }) => present.has(id))
    this.hasReportedLoss = false
  }
}
