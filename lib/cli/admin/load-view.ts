import type { RingStatus } from '../../cluster/index.js'

const MAX_LISTED = 5
const REFUSALS: Readonly<Record<string, string>> = {
  memory: 'it is short of memory',
  keys: 'it has not set its list of keys',
  overload: 'it is overloaded',
  trial: 'its latest slots are on trial',
  failures: 'slots have repeatedly done less work there than elsewhere',
}

/** Formats a fraction as a percentage. */
export function formatShare(share: number): string {
  return `${(100 * share).toFixed(1)}%`
}

/** Describes the hot slots of a ring, and the members that accept no slots or keep it from balancing. */
export function balanceNotes({ shares, withoutBalance }: RingStatus): string[] {
  const hot = shares.flatMap(({ id, hotSlot }) =>
    hotSlot === undefined ? [] : `${hotSlot} on ${id}`,
  )
  const notes = hot.length > 0 ? [`hot ${hot.length === 1 ? 'slot' : 'slots'} ${list(hot)}`] : []
  for (const reason of new Set(shares.flatMap(({ refusesSlots }) => refusesSlots ?? []))) {
    const ids = shares.filter(({ refusesSlots }) => refusesSlots === reason).map(({ id }) => id)
    const why = Object.hasOwn(REFUSALS, reason) ? ` (${REFUSALS[reason]})` : ''
    notes.push(`no slots move to ${list(ids)}${why}`)
  }
  if (withoutBalance)
    notes.push(`not balancing, because the option is off on ${list(withoutBalance)}`)
  return notes
}

/** Describes the hosts of each version of an entity type, while the versions differ. */
export function versionNotes({ shares }: RingStatus): string[] {
  const versions = [...new Set(shares.flatMap(({ version }) => version ?? []))]
  return versions
    .sort((one, other) => other - one)
    .map((version) => {
      const hosts = shares.filter((share) => share.version === version)
      const marked = hosts.reduce((sum, { markedSlots = 0 }) => sum + markedSlots, 0)
      const note = `version ${version} on ${list(hosts.map(({ id }) => id))}`
      return marked === 0 ? note : `${note} (${marked} marked ${marked === 1 ? 'slot' : 'slots'})`
    })
}

function list(items: readonly string[]): string {
  const more = items.length > MAX_LISTED ? ` and ${items.length - MAX_LISTED} more` : ''
  return `${items.slice(0, MAX_LISTED).join(', ')}${more}`
}
