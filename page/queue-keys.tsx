import { useContext } from 'preact/hooks'
import { type NotableQueueKeys, type QueueCounts, jobState } from '../lib/base/status/queue-view.ts'
import { describeRule } from '../lib/base/status/task-rule-text.ts'
import { AdminToken } from './admin-token.tsx'
import { KeySearch, linkTo } from './entity-keys.tsx'
import { useEntityRoute } from './entity-route.ts'
import { Ids } from './id.tsx'
import { ageOf, countJobs, useQueueActions } from './queue-actions.tsx'
import { QueueJobs } from './queue-jobs.tsx'
import type { Selection } from './selection.ts'
import { Table } from './table.tsx'
import { type Rule, type RuleList, type Selector, TaskRequests } from './task-data.ts'

interface QueueKeysProps {
  readonly type: string
  readonly counts: QueueCounts
  /** Whether the figures show a rule. Reading the rules queries every host. */
  readonly hasRules: boolean
  readonly everyMs: number
  readonly request: Selection | undefined
  show(request: Selection): void
}

/** Shows the keys of a queue that need attention, and offers the actions on the whole queue. */
export function QueueKeys({ type, counts, hasRules, everyMs, request, show }: QueueKeysProps) {
  const { token, setToken } = useContext(AdminToken)
  const { data, error, refresh } = useEntityRoute<NotableQueueKeys>(
    'queues/keys',
    { type },
    everyMs,
  )
  const { ask, button, output, result } = useQueueActions(type, refresh)
  const link = linkTo(type, show)
  const isPartial = counts.gaps.length > 0
  const changeRule = (verb: 'pause' | 'resume', { name, group }: Selector): void => {
    const isPause = verb === 'pause'
    // The figures do not count the jobs of a group.
    const all = countJobs(counts.waiting + counts.failing, isPartial)
    const jobs = group === undefined ? all : 'The jobs of the group'
    const text = isPause ? (
      <p>
        {jobs} and all new jobs will wait until you resume the queue. Running jobs finish.
        <label>
          Reason <input name="reason" />
        </label>
      </p>
    ) : (
      <p>{jobs} will start in order, unless another rule applies.</p>
    )
    const run = async (form: FormData): Promise<string> => {
      const reason = form.get('reason') || undefined
      const outcome = await new TaskRequests(type, token).changeRule(verb, { name, group, reason })
      return outcome === 'done'
        ? `${jobs.toLowerCase()} ${isPause ? 'must wait' : 'can start'}`
        : outcome
    }
    ask({ name: isPause ? 'Pause' : 'Resume', text, run })
  }
  const setAside = countJobs(counts.setAside, isPartial)
  const columns = ['Key', 'Jobs', 'Oldest job', 'Current job', 'Set aside', 'Ranks first for']
  return (
    <>
      <div role="group" aria-label="Queue actions" class="buttons">
        {counts.pause !== 'paused' && (
          <button onClick={() => changeRule('pause', {})}>Pause…</button>
        )}
        {counts.setAside > 0 && button('replay', {}, setAside)}
        {counts.setAside > 0 && button('discard', {}, setAside)}
      </div>
      {output}
      {(hasRules || result) && (
        <Rules
          key={result}
          type={type}
          everyMs={everyMs}
          resume={(rule) => changeRule('resume', rule)}
        />
      )}
      {error !== undefined && <p class="bad">The keys cannot be refreshed: {error}</p>}
      {!!data?.silent.length && (
        <p class="busy">
          The keys of <Ids ids={data.silent} /> are missing.
        </p>
      )}
      {!!data?.keys.length && (
        <Table
          isStacked
          caption="The first keys by failures, age, backlog and duration"
          columns={columns}
        >
          {data.keys.map((one) => (
            <tr key={one.key}>
              <th scope="row">{link(one.key)}</th>
              <td data-label="Jobs">{one.jobs.toLocaleString()}</td>
              <td data-label="Oldest job">{one.jobs > 0 ? ageOf(one.since) : '–'}</td>
              <td data-label="Current job" class={one.failures > 0 ? 'bad' : ''}>
                {one.jobs > 0 ? jobState(one, ageOf) : '–'}
              </td>
              <td data-label="Set aside">{one.setAside.toLocaleString()}</td>
              <td class="data quiet">{one.notes.join(', ')}</td>
            </tr>
          ))}
        </Table>
      )}
      {request?.key !== undefined && (
        <QueueJobs
          key={request.key}
          request={request as Required<Selection>}
          close={() => show({ type })}
        />
      )}
      <KeySearch type={type} noun="jobs" link={link} inspect={(key) => show({ type, key })} />
      <p>
        <button onClick={() => setToken('')}>Hide keys</button>
      </p>
    </>
  )
}

function Rules({
  type,
  everyMs,
  resume,
}: Pick<QueueKeysProps, 'type' | 'everyMs'> & { resume(rule: Rule): void }) {
  const { data, error } = useEntityRoute<RuleList>('tasks/rules', { type }, everyMs)
  if (error !== undefined) return <p class="busy">The pauses and limits cannot be read: {error}</p>
  return (
    <ul class="notes" aria-label="Pauses and limits">
      {data?.rules.map((rule) => (
        <li key={JSON.stringify([rule.name, rule.group])} class={rule.paused ? 'busy' : ''}>
          <bdi>{describeRule(rule).replace(/^all tasks|^the tasks "job"/, 'All jobs')}</bdi>
          {rule.since && `, set ${ageOf(rule.since)} ago`}.{' '}
          {rule.paused && <button onClick={() => resume(rule)}>Resume…</button>}
        </li>
      ))}
    </ul>
  )
}
