import { useState } from 'preact/hooks'
import { isQueue } from '../lib/base/status/queue-view.ts'
import { type Status, compare, formatDuration } from './data.ts'
import type { TypeSummary } from './entity-figures.ts'
import { Id, Ids } from './id.tsx'
import { Table } from './table.tsx'

const ROWS = 12

function formatMiB(bytes: number | undefined): string {
  return bytes === undefined
    ? '–'
    : `${(bytes / 2 ** 20).toLocaleString('en', { maximumFractionDigits: 1 })} MiB`
}

/** Shows the memory and the tasks of each host of a type, and names the members that only call it. */
export function TypeMembers({
  summary,
  status,
}: {
  readonly summary: TypeSummary
  readonly status: Status
}) {
  const [isAll, setAll] = useState(false)
  const { type, members } = summary.figures
  const inRing = new Set(
    status.members.filter(({ rings }) => rings?.includes(type)).map(({ id }) => id),
  )
  const { hosts = [], callers = [] } = Object.groupBy(
    members.toSorted((a, b) => compare(a.member, b.member)),
    // A leaving member finishes its tasks after it has left the ring.
    ({ member, gauges }) => (inRing.has(member) || gauges?.runningTasks ? 'hosts' : 'callers'),
  )
  // Each key of a queue has only one task, however many jobs it has.
  const hasTasks =
    !isQueue(summary.figures) &&
    ['tasks', 'runningTasks', 'waitingTasks'].some((name) => summary.total(name) > 0)
  const measured = hosts.filter(({ gauges }) => gauges?.memoryBytes !== undefined)
  const shown = isAll ? undefined : ROWS
  return (
    <>
      {measured.length > 0 && (
        <div class="compact">
          <Table caption="Memory" columns={['Member', 'Used', 'Limit', 'Share']}>
            {measured.slice(0, shown).map(({ member, gauges = {} }) => {
              const { memoryBytes: used, memoryLimitBytes: limit } = gauges
              return (
                <tr key={member}>
                  <th scope="row">
                    <Id id={member} />
                  </th>
                  <td>{formatMiB(used)}</td>
                  <td>{formatMiB(limit)}</td>
                  <td>{limit > 0 ? `${Math.floor((100 * used) / limit)} %` : '–'}</td>
                </tr>
              )
            })}
          </Table>
          <p class="quiet">
            The figures cover all entity types of a process.{' '}
            {measured.length > ROWS && !isAll && !hasTasks && (
              <button onClick={() => setAll(true)}>Show all {hosts.length} members</button>
            )}
          </p>
        </div>
      )}
      {hasTasks && (
        <div class="compact">
          <Table caption="Task queue" columns={['Member', 'Running', 'Waiting', 'Oldest waiting']}>
            {hosts.slice(0, shown).map(({ member, gauges = {}, lacksKeys }) => {
              const { runningTasks = 0, waitingTasks = 0, oldestWaitingSeconds: seconds } = gauges
              return (
                <tr key={member}>
                  <th scope="row">
                    <Id id={member} />
                  </th>
                  <td>{runningTasks.toLocaleString()}</td>
                  <td>{`${gauges.waitingTasksIncomplete || lacksKeys ? '≥ ' : ''}${waitingTasks.toLocaleString()}`}</td>
                  <td>
                    {waitingTasks > 0 && seconds >= 0 ? formatDuration(1_000 * seconds) : '–'}
                  </td>
                </tr>
              )
            })}
          </Table>
          <p class="quiet">
            A waiting task is counted on the owner of its key.{' '}
            {hosts.length > ROWS && !isAll && (
              <button onClick={() => setAll(true)}>Show all {hosts.length} members</button>
            )}
          </p>
        </div>
      )}
      {callers.length > 0 && (
        <p class="quiet">
          Members that call this type without hosting it:{' '}
          <Ids ids={callers.map(({ member }) => member)} />.
        </p>
      )}
    </>
  )
}
