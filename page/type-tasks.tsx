import type { ComponentChild } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import { shellQuote } from '../lib/base/printable.ts'
import { describeRate } from '../lib/base/status/task-rule-text.ts'
import { AdminToken } from './admin-token.tsx'
import { ConfirmDialog } from './confirm-dialog.tsx'
import { formatDuration } from './data.ts'
import { formatTime } from './entity-data.ts'
import { useEntityRoute } from './entity-route.ts'
import { Table } from './table.tsx'
import {
  type FailedTasks,
  type Rule,
  type RuleList,
  type Selector,
  TaskRequests,
  hostsOf,
} from './task-data.ts'

const SHOWN_TASKS = 10
/** A listing searches the store, so it ends after this many requests. */
const MAX_PAGES = 10
/** How old a list must be before it is refreshed. Only a new failure or an error causes a refresh. */
const MIN_LIST_AGE_MS = 10_000
const RETRY_EFFECT =
  'The function and the callback of each task run again, with the same arguments.'
const NO_RULES = <p class="quiet">No rule pauses or limits the tasks.</p>

/** An action that waits for the user's confirmation. */
interface Action {
  readonly name: string
  readonly text: ComponentChild
  run(form: FormData): Promise<string>
}

/** The result of a search, the time at which it arrived, and the total of failures before it. */
interface Listing {
  readonly failed: FailedTasks | Error
  readonly at: number
  readonly failures: number
}

interface TypeTasksProps {
  readonly type: string
  /** Whether the figures show a rule. Reading the rules queries every host. */
  readonly hasRules: boolean
  /** A total that changes whenever a task fails, or a failed task is kept or removed. */
  readonly failures: number
  readonly everyMs: number
  link(key: string): ComponentChild
}

/** Shows the rules and the failed tasks of a type, and can pause, resume and retry tasks. */
export function TypeTasks({ type, hasRules, failures, everyMs, link }: TypeTasksProps) {
  const requests = new TaskRequests(type, useContext(AdminToken).token)
  const [selector, setSelector] = useState<Selector>({})
  /** A new object lists the failed tasks again. */
  const [listed, setListed] = useState<Selector>({})
  const [listing, setListing] = useState<Listing>()
  const [action, setAction] = useState<Action>()
  const [result, setResult] = useState<string>()
  useEffect(() => {
    let isCurrent = true
    const show = (failed: FailedTasks | Error): void => {
      if (isCurrent) setListing({ failed, at: Date.now(), failures })
    }
    void requests.failed(listed, SHOWN_TASKS + 1, MAX_PAGES).then(show, show)
    return () => void (isCurrent = false)
  }, [listed])
  const failed = listing?.failed
  const ageMs = listing ? Date.now() - listing.at : 0
  const isDue =
    !document.hidden &&
    ageMs >= MIN_LIST_AGE_MS &&
    (failed instanceof Error || listing?.failures !== failures)
  useEffect(() => {
    if (isDue) setListed((current) => ({ ...current }))
  }, [isDue])

  const ask = (name: string, of: ComponentChild, text: ComponentChild, run: Action['run']) => {
    const subject = (
      <p>
        <b>{of}</b> of type <bdi>{type}</bdi>
      </p>
    )
    return () => {
      setResult(undefined)
      setAction({ name, run, text: [subject, <p>{text}</p>] })
    }
  }
  const pause = ask(
    'Pause',
    describe(selector),
    <>
      No host starts these tasks until you resume them. Running tasks finish.
      <label>
        Reason <input name="reason" />
      </label>
    </>,
    (form) =>
      requests.changeRule('pause', { ...selector, reason: form.get('reason') || undefined }),
  )
  /** Retries exactly the tasks that the user has seen counted. */
  const retryAll = async (): Promise<void> => {
    setResult('Counting the failed tasks …')
    const all = await requests.failed(selector, Infinity, Infinity).catch((error: Error) => error)
    if (all instanceof Error) return setResult(`The failed tasks cannot be listed: ${all.message}`)
    const { length } = all.tasks
    if (length + all.unreadable.length === 0) return setResult('There is no failed task to retry.')
    const count = `${length.toLocaleString()} failed ${length === 1 ? 'task' : 'tasks'}`
    const text = `${count} will be retried. ${RETRY_EFFECT}`
    ask('Retry failed tasks', describe(selector), text, () => requests.retry(all))()
  }
  const resume = ({ name, group }: Rule) =>
    ask(
      'Resume',
      describe({ name, group }),
      'The waiting tasks start, unless another rule holds them back.',
      () => requests.changeRule('resume', { name, group }),
    )
  const retry = (task: FailedTasks['tasks'][number]) =>
    ask('Retry', <bdi>{`Task ${task.name} of ${task.key}`}</bdi>, RETRY_EFFECT, () =>
      requests.retry({ tasks: [task], unreadable: [] }),
    )
  const field = (label: string, name: keyof Selector) => (
    <label>
      {label}{' '}
      <input
        placeholder="all"
        onInput={({ currentTarget: { value } }) => {
          const { [name]: _previous, ...others } = selector
          setSelector(value === '' ? others : { ...others, [name]: value })
        }}
      />
    </label>
  )
  const submit = (event: Event): void => {
    event.preventDefault()
    setListing(undefined)
    setListed({ ...selector })
  }
  const report = (text: string): void => {
    setResult(`${formatTime(Date.now())} ${text}`)
    setListing(undefined)
    setListed((current) => ({ ...current }))
  }
  return (
    <section class="card details" aria-label="Task operations">
      <h4>Tasks</h4>
      <form onSubmit={submit}>
        {field('Task name', 'name')}
        {field('Group', 'group')}
        <button>List failed tasks</button>
        <button type="button" onClick={() => void retryAll()}>
          Retry failed tasks…
        </button>
        <button type="button" onClick={pause}>
          Pause…
        </button>
        <output>{result}</output>
      </form>
      {action && (
        <ConfirmDialog {...action} report={report} closed={() => setAction(undefined)}>
          {action.text}
        </ConfirmDialog>
      )}
      {hasRules || result ? (
        <Rules key={result} type={type} everyMs={everyMs} resume={resume} />
      ) : (
        NO_RULES
      )}
      {failed === undefined && <p class="quiet">Searching for failed tasks …</p>}
      {failed instanceof Error ? (
        <p class="busy">The failed tasks cannot be listed: {failed.message}</p>
      ) : (
        failed && (
          <Failed
            {...failed}
            type={type}
            ageMs={ageMs}
            selector={listed}
            link={link}
            retry={retry}
          />
        )
      )}
    </section>
  )
}

function describe({ name, group }: Selector) {
  const ofGroup = group === undefined ? '' : ` of the group "${group}"`
  return <bdi>{`${name === undefined ? 'All tasks' : `The tasks "${name}"`}${ofGroup}`}</bdi>
}

interface RulesProps extends Pick<TypeTasksProps, 'type' | 'everyMs'> {
  resume(rule: Rule): () => void
}

function Rules({ type, everyMs, resume }: RulesProps) {
  const { data, error } = useEntityRoute<RuleList>('tasks/rules', { type }, everyMs)
  if (error !== undefined) return <p class="busy">The rules cannot be read: {error}</p>
  if (data === undefined) return <p class="quiet">Loading …</p>
  const { rules, unconfirmed } = data
  if (rules.length === 0) return NO_RULES
  const columns = ['Applies to', 'Rule', 'Action', 'Age', 'Running', 'Waiting', 'Reason']
  return (
    <>
      <Table isStacked caption="Rules" columns={columns}>
        {rules.map((rule) => (
          <tr key={JSON.stringify([rule.name, rule.group])}>
            <th scope="row">{describe(rule)}</th>
            <td class={rule.paused ? 'busy' : ''}>{limitsOf(rule)}</td>
            <td>{rule.paused ? <button onClick={resume(rule)}>Resume…</button> : '–'}</td>
            <td data-label="Age">
              {rule.since ? formatDuration(Math.max(0, Date.now() - rule.since)) : 'default'}
            </td>
            <td data-label="Running">{rule.runningTasks.toLocaleString()}</td>
            <td data-label="Waiting">{rule.waitingTasks.toLocaleString()}</td>
            <td class="text" data-label="Reason">
              <bdi>{rule.reason ?? '–'}</bdi>
            </td>
          </tr>
        ))}
      </Table>
      {unconfirmed.length > 0 && <p class="busy">These hosts may not obey: {hostsOf(data)}.</p>}
    </>
  )
}

function limitsOf({ paused, running, rate }: Rule): string {
  const limits = [
    paused && 'paused',
    running !== undefined && `≤ ${running} running`,
    rate !== undefined && `≤ ${describeRate(rate)}`,
  ]
  return limits.filter(Boolean).join(', ') || 'unlimited'
}

interface FailedProps extends FailedTasks, Pick<TypeTasksProps, 'type' | 'link'> {
  readonly ageMs: number
  readonly selector: Selector
  retry(task: FailedTasks['tasks'][number]): () => void
}

function Failed({ type, tasks, unreadable, cursor, ageMs, selector, link, retry }: FailedProps) {
  const isPartial = cursor !== undefined || unreadable.length > 0 || tasks.length > SHOWN_TASKS
  return (
    <>
      {tasks.length > 0 && (
        <Table
          isStacked
          caption={
            <>Failed tasks{Object.keys(selector).length > 0 && <>: {describe(selector)}</>}</>
          }
          columns={['Key', 'Task', 'Group', 'Failed', 'Error', 'Action']}
        >
          {tasks.slice(0, SHOWN_TASKS).map((task) => (
            <tr key={task.id}>
              <th scope="row">{link(task.key)}</th>
              <td>{task.name}</td>
              <td>
                <bdi>{task.group ?? '–'}</bdi>
              </td>
              <td>{formatTime(task.since)}</td>
              <td class="text">
                <bdi>{task.error}</bdi>
              </td>
              <td>
                <button onClick={retry(task)}>Retry…</button>
              </td>
            </tr>
          ))}
        </Table>
      )}
      <p class={isPartial ? 'busy' : 'quiet'}>
        {isPartial ? (
          <>
            This list is incomplete. For all failed tasks, run{' '}
            <code>gyre tasks list {shellQuote(type)} --status failed</code>.
          </>
        ) : (
          tasks.length === 0 && 'No failed task was found.'
        )}{' '}
        Listed {formatDuration(ageMs)} ago. A failed task with a callback is kept only if it has the
        option <code>keepFailedMs</code>.
      </p>
    </>
  )
}
