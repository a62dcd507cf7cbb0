import { hash32String } from '../base/hash.js'
import type { ClusterStatus, Trouble } from '../cluster/index.js'
import { formatDuration } from '../terminal/index.js'

/** The part of a member's answer that is kept. */
export interface StatusSummary {
  readonly id: string
  /** A hash of what it sees. */
  readonly seen: number
  readonly troubles: readonly (Trouble & { readonly isFault: boolean })[]
  /** Slots that it owns, by ring. */
  readonly owned: readonly { readonly name: string; readonly slots: number; readonly own: number }[]
}

export function summaryOf(status: ClusterStatus): StatusSummary {
  const { id, rings, faults } = status
  const owned = rings.map(({ name, slots, shares }) => {
    return { name, slots, own: shares.find((share) => share.id === id)?.owned ?? 0 }
  })
  const troubles = status.troubles.map((trouble) => {
    return { ...trouble, isFault: faults.some(({ code }) => code === trouble.code) }
  })
  return { id, seen: hash32String(serialiseView(status), 0), troubles, owned }
}

const MAX_LISTED_IDS = 3

/** Ids as people count, the first of many. */
export function abbreviateIds(ids: readonly string[]): string {
  const more = ids.length > MAX_LISTED_IDS ? ` and ${ids.length - MAX_LISTED_IDS} more` : ''
  return `${ids.toSorted(ID_ORDER.compare).slice(0, MAX_LISTED_IDS).join(', ')}${more}`
}

/** Troubles, each with what to do, and with the members that tell it if not all do. */
export function problemLines(all: readonly Pick<StatusSummary, 'id' | 'troubles'>[]): string[] {
  const reporters = new Map<string, string[]>()
  const first = new Map<string, StatusSummary['troubles'][number]>()
  for (const { id, troubles } of all) {
    for (const trouble of troubles) {
      const { code, ring, members, isFault, message } = trouble
      // Sentences of faults say who is meant by "this member".
      const key = JSON.stringify([code, ring, members, isFault && message])
      reporters.set(key, [...(reporters.get(key) ?? []), id])
      if (!first.has(key)) first.set(key, trouble)
    }
  }
  return [...first].map(([key, { message, sinceMs, help, isFault, members }]) => {
    const by = reporters.get(key) as string[]
    const since = sinceMs < 1_000 ? '' : ` (${formatDuration(sinceMs)})`
    const isOfSelf = !isFault && by.length === 1 && members.length === 1 && by[0] === members[0]
    // Those messages end with what to do.
    const advice = isFault ? '' : `; ${help}`
    return `${by.length < all.length && !isOfSelf ? `${abbreviateIds(by)}: ` : ''}${message}${since}${advice}`
  })
}

/** A member's view, as text: equal texts are equal views. */
function serialiseView({ members }: ClusterStatus): string {
  // Who came later never knew those that are gone.
  const present = members.filter(({ state }) => state !== 'left' && state !== 'faulty')
  return JSON.stringify(present.map(({ id, state }) => [id, state]).toSorted())
}
export const ID_ORDER: Intl.Collator = new Intl.Collator('en', { numeric: true })
