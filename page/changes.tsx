import { useRef, useState } from 'preact/hooks'
import { read, formatDuration } from './data.ts'
import { Id } from './id.tsx'
import { usePolling } from './polling.ts'

interface Change {
  readonly number: number
  readonly at: string
  readonly what: string
  readonly member: string
  readonly awayMs?: number
  readonly weight?: number
}

interface Recent {
  readonly since: string
  readonly last: number
  readonly changes: readonly Change[]
}

const KEPT = 200
/** Number of changes that are shown until the user expands the list. */
const SHOWN = 8

/** The description of each kind of change, which is displayed after the member's id. */
const WORDS: Readonly<Record<string, (change: Change) => string>> = {
  joined: () => 'joined',
  missing: () => 'was declared faulty',
  back: ({ awayMs }) =>
    awayMs === undefined ? 'rejoined' : `rejoined after ${formatDuration(awayMs)}`,
  left: () => 'left gracefully',
  forgotten: () => 'was permanently removed (forgotten) by an operator',
  weight: ({ weight }) => (weight === 0 ? 'was drained' : `changed its weight to ${weight}`),
  alone: () => 'cannot reach any other member',
  superseded: () => 'was replaced by another process with the same id',
  closed: () => 'shut down',
}

/** Lists the membership changes of the last hour, newest first. */
export function Changes() {
  const [recent, setRecent] = useState<Recent>()
  const [isAll, setAll] = useState(false)
  const known = useRef<Recent | undefined>(undefined)
  usePolling(async () => {
    const before = known.current
    const told = await read<Recent>(`changes?after=${before?.last ?? 0}`).catch(() => undefined)
    if (told === undefined) return 1_000
    if (before !== undefined && told.last < before.last) {
      // The member has restarted and reset its sequence numbers, so fetch the list from the start.
      known.current = undefined
      return 0
    }
    const changes = [...(before?.changes ?? []), ...told.changes].slice(-KEPT)
    known.current = { ...told, changes: changes.filter(({ at }) => at >= told.since) }
    setRecent(known.current)
    return 1_000
  })
  const changes = recent?.changes.toReversed() ?? []
  const shown = isAll ? changes : changes.slice(0, SHOWN)
  return (
    <section class="card changes">
      <h2>Recent changes</h2>
      <ol class="notes" aria-live="polite">
        {shown.map((change) => (
          <li key={change.number}>
            <time dateTime={change.at}>{new Date(change.at).toLocaleTimeString()}</time>{' '}
            <b class={change.what === 'missing' ? 'bad' : ''}>
              <Id id={change.member} />
            </b>{' '}
            {WORDS[change.what]?.(change) ?? change.what}
          </li>
        ))}
      </ol>
      {changes.length > SHOWN && (
        <button aria-expanded={isAll} onClick={() => setAll(!isAll)}>
          {isAll ? 'Show fewer' : `Show ${changes.length - SHOWN} earlier changes`}
        </button>
      )}
      {recent && (
        <p class="quiet">
          {changes.length === 0 ? 'No changes since' : 'Showing changes since'}{' '}
          {new Date(recent.since).toLocaleTimeString()}.
        </p>
      )}
    </section>
  )
}
