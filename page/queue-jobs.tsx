import type { ComponentChild } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import {
  type CurrentJob,
  type JobPage,
  type KeyJobs,
  type ListedJob,
  affectedBy,
  jobState,
} from '../lib/base/status/queue-view.ts'
import { formatDuration } from './data.ts'
import { formatTime } from './entity-data.ts'
import { EntityDetails } from './entity-details.tsx'
import { useEntityRoute } from './entity-route.ts'
import { Id } from './id.tsx'
import { ageOf, countJobs, useQueueActions } from './queue-actions.tsx'
import type { Selection } from './selection.ts'
import { Table } from './table.tsx'

const REFRESH_MS = 2_000
const ONE_JOB = countJobs(1)

interface QueueJobsProps {
  /** A new object moves the focus to the jobs again. */
  readonly request: Required<Selection>
  close(): void
}

/** Shows the jobs of one key in their order, and offers the actions on them. */
export function QueueJobs({ request, close }: QueueJobsProps) {
  const { type, key } = request
  // Each list has the cursors of the pages that the user has passed, and of the page that is shown.
  const [waitingCursors, setWaitingCursors] = useState([0])
  const [asideCursors, setAsideCursors] = useState([0])
  const [waitingFrom, from] = [waitingCursors.at(-1), asideCursors.at(-1)]
  const query = { type, key, waitingFrom: `${waitingFrom}`, setAsideFrom: `${from}` }
  const { data, error, refresh } = useEntityRoute<KeyJobs>('queues/jobs', query, REFRESH_MS)
  const { button, output } = useQueueActions(type, refresh)
  const section = useRef<HTMLElement>(null)
  useEffect(() => void refresh(), [waitingFrom, from])
  useEffect(() => section.current?.focus(), [request])
  const isLoaded = data !== undefined
  useEffect(() => void section.current?.scrollIntoView({ block: 'nearest' }), [isLoaded])
  // Only the repairs of an entity can help.
  if (data?.isUnreadable) return <EntityDetails request={request} close={close} />
  const current = data?.current
  const all = data ? affectedBy('clear', data) : 0
  const aside = data?.setAside.total ?? 0
  return (
    <section ref={section} tabIndex={-1} class="card details" aria-label="Jobs of the key">
      <button onClick={close}>Close</button>
      <h4>
        Key <bdi>{key}</bdi>
      </h4>
      {error !== undefined && (
        <p class="bad">
          The jobs cannot be {data ? 'refreshed' : 'read'}: {error}
        </p>
      )}
      {data ? (
        <p class="quiet">
          {countJobs(all - aside)} unfinished, and {aside.toLocaleString()} set aside. The key is
          owned by <Id id={data.owner} />.
        </p>
      ) : (
        error === undefined && <p class="quiet">Loading …</p>
      )}
      {data?.obstacles.map((text) => (
        <p class="bad">
          <bdi>{text}</bdi>
        </p>
      ))}
      <div role="group" aria-label="Key actions" class="buttons">
        {current?.retryAt && button('retry', { key, job: current.id }, ONE_JOB)}
        {current?.hasEnded === false && button('set-aside', { key, job: current.id }, ONE_JOB)}
        {aside > 0 && button('replay', { key }, countJobs(aside))}
        {aside > 0 && button('discard', { key }, countJobs(aside))}
        {all > 0 && button('clear', { key }, countJobs(all))}
      </div>
      {output}
      {current && <Current job={current} />}
      {data && (
        <>
          <Jobs
            title="Waiting jobs"
            columns={['Age', 'Data']}
            page={data.waiting}
            cursors={waitingCursors}
            turn={setWaitingCursors}
          />
          <Jobs
            title="Jobs set aside"
            columns={['Set aside for', 'Data', 'Error', 'Action']}
            page={data.setAside}
            cursors={asideCursors}
            turn={setAsideCursors}
          >
            {({ id: job, error: reason }) => (
              <>
                <td class="data line bad">
                  <bdi>{reason}</bdi>
                </td>
                <td>
                  {button('replay', { key, job, from }, ONE_JOB)}{' '}
                  {button('discard', { key, job, from }, ONE_JOB)}
                </td>
              </>
            )}
          </Jobs>
        </>
      )}
    </section>
  )
}

function Current({ job }: { readonly job: CurrentJob }) {
  const { id, at, data, attempts, runner, error, retryAt, hasEnded } = job
  const leftMs = (retryAt ?? 0) - Date.now()
  const rows: (readonly [label: string, value: ComponentChild])[] = [
    ['Id', <code>{id}</code>],
    ['Age', ageOf(at)],
    [
      'State',
      <>
        {hasEnded ? 'ending' : jobState(job, ageOf)}
        {runner && (
          <>
            {' '}
            on <Id id={runner} />
          </>
        )}
      </>,
    ],
    ['Attempts', `${attempts}`],
    ['Error', error && <bdi class="bad">{error}</bdi>],
    [
      'Next attempt',
      retryAt && `${formatTime(retryAt)} (${leftMs > 0 ? `in ${formatDuration(leftMs)}` : 'due'})`,
    ],
    ['Data', <code>{data}</code>],
  ]
  return (
    <>
      <h5>Current job</h5>
      <dl class="job">
        {rows.map(
          ([label, value]) =>
            value && (
              <>
                <dt>{label}</dt>
                <dd>{value}</dd>
              </>
            ),
        )}
      </dl>
    </>
  )
}

interface JobsProps {
  readonly title: string
  readonly columns: readonly string[]
  readonly page: JobPage
  readonly cursors: readonly number[]
  turn(cursors: number[]): void
  /** Renders the further cells of a job. */
  children?(job: ListedJob): ComponentChild
}

function Jobs({ title, columns, page, cursors, turn, children }: JobsProps) {
  const { total, jobs, next, error } = page
  if (total === 0) return null
  return (
    <div role="group" aria-label={title}>
      <Table
        isStacked
        caption={`${title} (${total.toLocaleString()})`}
        columns={['Id', ...columns]}
      >
        {jobs.map((job) => (
          <tr key={job.position ?? job.id}>
            <th scope="row">
              <code>{job.id}</code>
            </th>
            <td data-label={columns[0]}>{ageOf(job.at)}</td>
            <td class="data line">
              <code>{job.data}</code>
            </td>
            {children?.(job)}
          </tr>
        ))}
      </Table>
      {error !== undefined && <p class="bad">These jobs cannot be read: {error}</p>}
      {(cursors.length > 1 || next !== undefined) && (
        <p class="buttons">
          <button disabled={cursors.length === 1} onClick={() => turn(cursors.slice(0, -1))}>
            Previous page
          </button>
          <button
            disabled={next === undefined || next === cursors.at(-1)}
            onClick={() => turn([...cursors, next as number])}
          >
            Next page
          </button>
        </p>
      )}
    </div>
  )
}
