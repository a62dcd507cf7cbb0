import { type Status, compare, formatDuration } from './data.ts'
import type { TypeFigures } from './entity-figures.ts'
import { Table } from './table.tsx'

function formatTime(seconds: number | undefined): string {
  if (seconds === undefined) return '–'
  return new Date(1_000 * seconds).toISOString().slice(0, 19).replace('T', ' ')
}

interface SchedulesProps {
  readonly status: Status
  readonly types: readonly TypeFigures[]
}

/** Shows the last and the next run of every schedule. The owners' figures replace this member's copies. */
export function Schedules({ status: { adapters = [] }, types }: SchedulesProps) {
  const copies = adapters.filter(({ adapter }) => adapter === 'schedules')
  const all = [...copies, ...types.flatMap(({ members }) => members)]
    .flatMap(({ labelled = [] }) => labelled)
    .filter(({ labels }) => 'schedule' in labels)
  const byName = new Map(all.map(({ labels, gauges = {} }) => [labels.schedule, gauges]))
  const rows = [...byName].toSorted(([one], [other]) => compare(one, other))
  if (rows.length === 0) return null
  return (
    <section class="card">
      <h2>Schedules</h2>
      <Table caption="Due times in UTC" columns={['Schedule', 'Last run', 'Running', 'Next run']}>
        {rows.map(([schedule, gauges]) => (
          <tr key={schedule}>
            <th scope="row">{schedule}</th>
            <td>
              {formatTime(gauges.lastRunSeconds)}
              {gauges.lastRunCompleted === 0 && ' (not completed)'}
            </td>
            <td>{formatTime(gauges.currentRunSeconds)}</td>
            <td>
              {formatTime(gauges.nextRunSeconds)}
              {gauges.behindSeconds > 0 &&
                ` (${formatDuration(1_000 * gauges.behindSeconds)} late)`}
            </td>
          </tr>
        ))}
      </Table>
    </section>
  )
}
