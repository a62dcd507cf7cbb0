import { useRef } from 'preact/hooks'
import {
  SCHEDULES_TYPE,
  type ScheduleGauges,
  lastOutcome,
  scheduleState,
} from '../lib/base/status/schedule-state.ts'
import { type Status, compare, formatDuration } from './data.ts'
import { formatTime } from './entity-data.ts'
import type { FigureHistory } from './entity-figures.ts'
import { Ids } from './id.tsx'
import { Table } from './table.tsx'

/** Returns the gauges of each schedule. The owners' figures replace this member's copies. */
export function schedulesOf(
  { adapters = [] }: Status,
  { samples, error }: FigureHistory,
): Map<string, ScheduleGauges> {
  const copies = adapters.filter(({ adapter }) => adapter === 'schedules')
  const types = error === undefined ? (samples.at(-1)?.types ?? []) : []
  const all = [...copies, ...types.flatMap(({ members }) => members)]
    .flatMap(({ labelled = [] }) => labelled)
    .filter(({ labels }) => 'schedule' in labels)
  return new Map(all.map(({ labels, gauges = {} }) => [labels.schedule, gauges]))
}

interface SchedulesProps {
  readonly status: Status
  readonly figures: FigureHistory
}

/** Shows the state and the runs of every schedule. */
export function Schedules({ status, figures }: SchedulesProps) {
  const current = schedulesOf(status, figures)
  const type = figures.samples.at(-1)?.types.find((one) => one.type === SCHEDULES_TYPE)
  const silent = type?.silent ?? []
  // Only the reports of all hosts show that a schedule has been removed.
  const isComplete = !!type?.members.length && silent.length === 0 && figures.error === undefined
  const known = useRef(current)
  known.current = isComplete ? current : new Map([...known.current, ...current])
  const rows = [...known.current].toSorted(([one], [other]) => compare(one, other))
  if (rows.length === 0 && (isComplete || type === undefined)) return null
  const columns = ['Schedule', 'State', 'Last run', 'Current run', 'Next run']
  return (
    <section class="card" aria-label="Schedules">
      <h2>Schedules</h2>
      {(rows.length > current.size || rows.length === 0) && (
        <p class="busy">
          The state of some schedules is unknown, because their hosts have stopped or are not
          responding.
        </p>
      )}
      {silent.length > 0 && (
        <p class="busy">
          No response from <Ids ids={silent} />.
        </p>
      )}
      <Table isStacked caption="Runs by their due times" columns={columns}>
        {rows.map(([name, gauges]) => (
          <Row key={name} name={name} gauges={gauges} isCurrent={current.has(name)} />
        ))}
      </Table>
    </section>
  )
}

interface RowProps {
  readonly name: string
  readonly gauges: ScheduleGauges
  readonly isCurrent: boolean
}

function Row({ name, gauges, isCurrent }: RowProps) {
  const { lastRunSeconds, lastRunEndSeconds, nextRunSeconds, behindSeconds } = gauges
  const isKnown = isCurrent && nextRunSeconds !== undefined
  const end = lastRunEndSeconds === undefined ? '' : ` at ${timeOf(lastRunEndSeconds)}`
  return (
    <tr>
      <th scope="row">{name}</th>
      <td class={isKnown ? toneOf(gauges) : 'busy'}>
        {isKnown ? scheduleState(gauges) : 'unknown'}
      </td>
      <td class={`line ${gauges.lastRunFailed ? 'bad' : ''}`} data-label="Last run">
        {timeOf(lastRunSeconds)}
        {lastRunSeconds !== undefined && ` (${lastOutcome(gauges)}${end})`}
      </td>
      <td class="line" data-label="Current run">
        {timeOf(isKnown ? gauges.currentRunSeconds : undefined)}
      </td>
      <td class="line" data-label="Next run">
        {timeOf(isKnown ? nextRunSeconds : undefined)}
        {isKnown && !!behindSeconds && ` (${formatDuration(1_000 * behindSeconds)} late)`}
      </td>
    </tr>
  )
}

function toneOf(gauges: ScheduleGauges): string {
  const state = scheduleState(gauges)
  if (gauges.currentRunFailures || state === 'failed') return 'bad'
  return state === 'idle' || state === 'running' ? '' : 'busy'
}

function timeOf(seconds: number | undefined): string {
  return seconds === undefined ? '–' : formatTime(1_000 * seconds)
}
