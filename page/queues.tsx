import { useContext } from 'preact/hooks'
import { type QueueCounts, countsOf, formatCount, isQueue } from '../lib/base/status/queue-view.ts'
import { AdminToken } from './admin-token.tsx'
import { type Status, formatDuration } from './data.ts'
import { type EntitiesProps, TypeDetails } from './entities.tsx'
import { TypeSummary } from './entity-figures.ts'
import { TokenForm } from './entity-keys.tsx'
import { QueueKeys } from './queue-keys.tsx'
import { useHeading } from './selection.ts'
import { Table } from './table.tsx'

/** An attempt that has lasted this long may be hanging. Only its handler's author can tell. */
const LONG_ATTEMPT_MS = 60_000
const COUNTS = { waiting: 'Waiting', running: 'Running', failing: 'Failing', setAside: 'Set aside' }
const AGES = { oldestMs: 'Oldest job', longestAttemptMs: 'Longest attempt' }

/** Shows the jobs of each queue in the whole cluster, and the keys of one queue. */
export function Queues({ status, history, isLost, request, show }: EntitiesProps) {
  const { token } = useContext(AdminToken)
  const { samples } = history
  const queues = (samples.at(-1)?.types ?? []).filter(isQueue)
  const own = queues.some(({ type }) => type === request?.type) ? request : undefined
  const heading = useHeading(own)
  if (queues.length === 0) return null
  const selected = queues.find(({ type }) => type === own?.type) ?? queues[0]
  const { type } = selected
  const isStale = isLost || history.error !== undefined
  const columns = ['Queue', 'State', ...Object.values(COUNTS), ...Object.values(AGES)]
  const age = formatDuration(Date.now() - (samples.at(-1)?.at ?? 0))
  return (
    <section class="card" aria-label="Queues">
      <h2>Queues</h2>
      <Table isStacked caption={`Jobs on all members, ${age} ago`} columns={columns}>
        {queues.map((figures) => {
          const counts = countsOf(figures)
          const [tone, state] = isStale
            ? ['busy', '? unknown']
            : stateOf(figures.type, counts, status)
          return (
            <tr key={figures.type}>
              <th scope="row">
                <button
                  aria-pressed={figures === selected}
                  onClick={() => show({ type: figures.type })}
                >
                  <bdi>{figures.type}</bdi>
                </button>
              </th>
              <td class={`health ${tone}`}>{state}</td>
              {Object.entries(COUNTS).map(([name, label]) => (
                <td data-label={label}>
                  {formatCount(counts[name as keyof typeof COUNTS], counts)}
                </td>
              ))}
              {Object.entries(AGES).map(([name, label]) => {
                const ms = counts[name as keyof typeof AGES]
                return <td data-label={label}>{ms > 0 ? formatDuration(ms) : '–'}</td>
              })}
            </tr>
          )
        })}
      </Table>
      <h3 ref={heading} tabIndex={-1}>
        Queue <bdi>{type}</bdi>
      </h3>
      {countsOf(selected).gaps.map((gap) => (
        <p class="busy">The counts are lower bounds, because {gap}.</p>
      ))}
      <div>
        {token === '' ? (
          <TokenForm isQueue key={type} type={type} request={own} />
        ) : (
          <QueueKeys
            key={type}
            type={type}
            counts={countsOf(selected)}
            hasRules={selected.members.some(({ gauges }) => gauges?.taskRules)}
            everyMs={Math.max(2_000, 40 * status.members.length)}
            request={own}
            show={show}
          />
        )}
      </div>
      <details>
        <summary>Store, durations and memory</summary>
        <TypeDetails summary={new TypeSummary(selected, samples)} status={status} />
      </details>
    </section>
  )
}

function stateOf(
  type: string,
  { failing, setAside, longestAttemptMs, pause, gaps }: QueueCounts,
  { troubles }: Status,
): [tone: string, text: string] {
  const own = troubles.filter(({ ring, code }) => ring === type && !code.startsWith('TASKS_FAIL'))
  const states = [
    failing > 0 && '✕ failing',
    own.length > 0 && (own.some(({ urgent }) => urgent) ? '✕ problem' : '◐ degraded'),
    pause && `◐ ${pause}`,
    setAside > 0 && '◐ jobs set aside',
    longestAttemptMs >= LONG_ATTEMPT_MS && '◐ slow or hanging job',
    gaps.length > 0 && '◐ incomplete',
  ].filter((state) => typeof state === 'string')
  if (states.length === 0) return ['fine', '✓ healthy']
  return [states[0].startsWith('✕') ? 'bad' : 'busy', states.join('\n')]
}
