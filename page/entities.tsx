import { isQueue } from '../lib/base/status/queue-view.ts'
import { Figures, WARNINGS } from './adapters.tsx'
import { formatDuration, formatMs, formatRate, type Status } from './data.ts'
import { FAILURES, type FigureHistory, TypeSummary, WINDOW_MS } from './entity-figures.ts'
import { EntityKeys } from './entity-keys.tsx'
import { Ids } from './id.tsx'
import { type Selection, useHeading } from './selection.ts'
import { TypeCode } from './type-code.tsx'
import { TypeMembers } from './type-members.tsx'

export interface EntitiesProps {
  readonly status: Status
  readonly history: FigureHistory
  /** Whether the member is not responding. */
  readonly isLost: boolean
  readonly request: Selection | undefined
  show(request: Selection): void
}

/** Shows the entity types of the whole cluster, and the figures and keys of one of them. */
export function Entities({ status, history, isLost, request, show }: EntitiesProps) {
  const { samples } = history
  const age = formatDuration(Date.now() - (samples.at(-1)?.at ?? 0))
  const isLoaded = samples.length > 0
  const types = samples.at(-1)?.types ?? []
  const all = types.filter((one) => !isQueue(one)).map((one) => new TypeSummary(one, samples))
  const own = all.some(({ figures }) => figures.type === request?.type) ? request : undefined
  const heading = useHeading(own)
  const isUnknown = isLoaded && request && types.every(({ type }) => type !== request.type)
  const notice = isUnknown && (
    <p class="card busy">
      No member hosts the entity type <bdi>{request.type}</bdi>.
    </p>
  )
  const failure = history.error !== undefined && !isLost && (
    <p role="alert" class="bad">
      The figures of the entities cannot be {isLoaded ? `refreshed, and are ${age} old` : 'read'}:{' '}
      {history.error}
    </p>
  )
  if (all.length === 0) return <>{failure || notice}</>
  const selected = all.find(({ figures }) => figures.type === request?.type) ?? all[0]
  const { type, silent, error } = selected.figures
  return (
    <section class="card entities" aria-label="Entities">
      <h2>Entities</h2>
      {failure}
      {notice}
      <p class="quiet">
        All members, {age} ago. Rates and latencies cover up to {formatDuration(WINDOW_MS)}. Select
        a type to see its keys.
      </p>
      <div class="scroll">
        <table>
          <thead>
            <tr>
              <th scope="col">Type</th>
              <th scope="col">Health</th>
              {COLUMNS.map(([title]) => (
                <th scope="col" class="number">
                  {title}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {all.map((summary) => (
              <tr key={summary.figures.type}>
                <th scope="row">
                  <button
                    aria-pressed={summary === selected}
                    onClick={() => show({ type: summary.figures.type })}
                  >
                    <bdi>{summary.figures.type}</bdi>
                  </button>
                </th>
                {isLost || failure ? (
                  <td class="busy">? unknown</td>
                ) : (
                  <Health summary={summary} status={status} />
                )}
                {COLUMNS.map(([, format]) => (
                  <td class="number">{format(summary)}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {all.some((summary) => failuresOf(summary).length > 0) && (
        <p class="quiet">
          Health counts the entities whose work keeps failing. The lists of failed tasks can be
          longer, because they also contain single failures, and an entity can have several tasks.
        </p>
      )}
      <h3 ref={heading} tabIndex={-1}>
        Type <bdi>{type}</bdi>
      </h3>
      {error !== undefined && <p class="busy">The figures cannot be read: {error}</p>}
      {silent.length > 0 && (
        <p class="busy">
          Not included: <Ids ids={silent} /> (no response).
        </p>
      )}
      <TypeDetails summary={selected} status={status} />
      <EntityKeys
        key={type}
        type={type}
        request={own}
        show={show}
        members={status.members.length}
        hasRules={selected.total('taskRules') > 0}
        taskFailures={selected.total('tasksFailed') + selected.total('entitiesWithFailedTasks')}
      />
    </section>
  )
}

/** Shows the figures of a type that its row in a table lacks. */
export function TypeDetails({
  summary,
  status,
}: {
  readonly summary: TypeSummary
  readonly status: Status
}) {
  return (
    <>
      <Figures figures={figuresOf(summary)} />
      <TypeCode summary={summary} />
      <TypeMembers summary={summary} status={status} />
    </>
  )
}

const COLUMNS: readonly (readonly [title: string, format: (of: TypeSummary) => string])[] = [
  ['Calls/s', (of) => formatRate(of.rate('calls'))],
  ['Failed/s', (of) => formatRate(of.rate('callsFailed'))],
  ['Mean latency', (of) => formatMs(of.latency('callMs')?.mean)],
  ['p99', (of) => formatMs(of.latency('callMs')?.p99, '≤ ')],
  ['Commits/s', (of) => formatRate(of.rate('commits'))],
  ['Alarms/s', (of) => formatRate(of.rate('alarms'))],
  ['Messages/s', (of) => formatRate(of.rate('messages'))],
  ['Waiting tasks', formatBacklog],
  ['Active', (of) => of.total('active').toLocaleString()],
]

/** A host that is short of memory does not count the tasks that it has left in the store. */
function formatWaitingTasks(summary: TypeSummary): string {
  return summary.count('waitingTasks', summary.total('waitingTasksIncomplete') > 0)
}

function formatBacklog(summary: TypeSummary): string {
  const held = summary.total('heldTasks')
  return formatWaitingTasks(summary) + (held > 0 ? ` + ${summary.count('heldTasks')} held` : '')
}

function Health({ summary, status }: { readonly summary: TypeSummary; readonly status: Status }) {
  const [style, text] = healthOf(summary, status)
  const hasPause = summary.total('taskPauses') > 0
  const pause = summary.total('allTasksPaused') > 0 ? 'paused' : 'partly paused'
  return (
    <td class={`health ${style}`}>
      {!(hasPause && style === 'fine') && text}
      {hasPause && <div class="busy">◐ {pause}</div>}
    </td>
  )
}

function failuresOf(summary: TypeSummary): string[] {
  return Object.values(FAILURES).flatMap(([gauge, fault]) => {
    const count = summary.total(gauge)
    return count > 0
      ? `✕ ${summary.count(gauge)} ${count === 1 ? 'entity' : 'entities'} with ${fault}`
      : []
  })
}

function healthOf(summary: TypeSummary, status: Status): [style: string, text: string] {
  const { type, silent, error } = summary.figures
  const failing = failuresOf(summary)
  const trouble = status.troubles.find(({ ring }) => ring === type)
  if (failing.length > 0) return ['bad', failing.join('\n')]
  if (trouble?.urgent) return ['bad', '✕ problem']
  if (trouble !== undefined) return ['busy', '◐ degraded']
  if (silent.length > 0 || error !== undefined) return ['busy', '◐ incomplete']
  return ['fine', '✓ healthy']
}

/** Lists the figures that the table lacks. A warning or a total is listed only if it is not 0. */
function figuresOf(summary: TypeSummary): Parameters<typeof Figures>[0]['figures'] {
  const unlessZero = (name: string, suffix: string = '', isBad: boolean = false) => {
    const value = summary.total(name)
    const text = suffix === '' ? summary.count(name) : value.toLocaleString()
    return value === 0 ? [] : [{ name, suffix, isBad, text }]
  }
  const waiting = summary.total('outboxMessages')
  const oldest = formatDuration(1_000 * summary.max('oldestMessageSeconds'))
  const longestWait = formatDuration(1_000 * summary.max('oldestWaitingSeconds'))
  const limitedMs = 1_000 * summary.max('oldestLimitedSeconds')
  const totals = ['alarmsFailed', 'messagesRetried', 'messagesDropped', 'commitsFailed']
  const figures = [
    ...WARNINGS.flatMap((name) => unlessZero(name, '', true)),
    ...unlessZero('records'),
    { name: 'commitTime', suffix: ', mean', text: formatMs(summary.latency('commitMs')?.mean) },
    {
      name: 'alarmLateness',
      suffix: ', mean',
      text: formatMs(summary.latency('alarmLateMs')?.mean),
    },
    { name: 'undeliveredMessages', text: summary.count('outboxMessages') },
    ...(waiting > 0 ? [{ name: 'oldestMessage', text: oldest }] : []),
    ...unlessZero('runningTasks'),
    ...unlessZero('heldTasks'),
    ...(limitedMs > 0 ? [{ name: 'oldestLimitedTask', text: formatDuration(limitedMs) }] : []),
    ...(summary.total('taskRules') > 0
      ? [{ name: 'taskRules', text: summary.max('taskRules').toLocaleString() }]
      : []),
    ...(summary.total('waitingTasks') > 0
      ? [
          { name: 'waitingTasks', text: formatWaitingTasks(summary) },
          { name: 'oldestWaitingTask', text: longestWait },
        ]
      : []),
    ...[...totals, 'tasksFailed', 'conflicts', 'strayErrors'].flatMap((name) =>
      unlessZero(name, ', total'),
    ),
  ]
  // A queue has no alarms or messages, and its tasks stand for keys instead of jobs.
  return figures.filter(
    ({ name }) => !isQueue(summary.figures) || !/task|alarm|message/i.test(name),
  )
}
