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
/** More changes than this are shown on request only. */
const SHOWN = 8

/** Each kind of change in people's words, behind the member's id. */
const WORDS: Readonly<Record<string, (change: Change) => string>> = {
  joined: () => 'has joined',
  missing: () => 'is missing',
  back: ({ awayMs }) =>
    awayMs === undefined ? 'is back' : `is back, after ${formatDuration(awayMs)} away`,
  left: () => 'has left, as planned',
  forgotten: () => 'was forgotten: it will not come back',
  weight: ({ weight }) => (weight === 0 ? 'was drained' : `has weight ${weight} now`),
  alone: () => 'sees no other member',
  superseded: () => 'has lost its id to another process',
  closed: () => 'has ended',
}

/** The changes of the last hour, which the member keeps, the latest first. */
export function Changes() {
  const [recent, setRecent] = useState<Recent>()
  const [isAll, setAll] = useState(false)
  const known = useRef<Recent | undefined>(undefined)
  usePolling(async () => {
    const before = known.current
    const told = await read<Recent>(`changes?after=${before?.last ?? 0}`).catch(() => undefined)
    if (told === undefined) return 1_000
    if (before !== undefined && told.last < before.last) {
      // After a restart the member counts anew.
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
      <h2>What has changed</h2>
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
          {isAll ? 'fewer' : `${changes.length - SHOWN} earlier`}
        </button>
      )}
      {recent && (
        <p class="quiet">
          {changes.length === 0 ? 'Nothing since' : 'This list begins at'}{' '}
          {new Date(recent.since).toLocaleTimeString()}.
        </p>
      )}
    </section>
  )
}
