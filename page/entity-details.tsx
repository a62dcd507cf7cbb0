import { useEffect, useRef } from 'preact/hooks'
import { Figures } from './adapters.tsx'
import { formatSize } from './data.ts'
import { useEntityRoute } from './entity-route.ts'

const REFRESH_MS = 2_000
/** Limits on what is displayed. `gyre entities show` prints everything. */
const MAX_TEXT_LENGTH = 20_000
const MAX_ARGUMENTS_LENGTH = 200
const MAX_MESSAGES = 20

/** The consecutive failures of one kind. Times are milliseconds since the Unix epoch. */
export interface EntityError {
  readonly kind: string
  readonly message: string
  readonly count: number
  readonly since: number
}

interface Message {
  readonly id: string
  readonly type: string
  readonly key: string
  readonly method: string
  readonly args: readonly string[]
  readonly sentAt?: number
}

interface Task {
  readonly name: string
  readonly status: string
  readonly args: readonly string[]
  readonly startedAt: number
  readonly attempt: number
  readonly retryAt?: number
}

/** The response of `GET /entities/inspect`. See `EntityDetails` in `gyre/entities`. */
interface Details {
  readonly owner: string
  readonly ownerVersion: number
  readonly exists: boolean
  readonly state?: unknown
  readonly encodedState?: string
  readonly stateBytes: number
  readonly version?: number
  readonly alarm?: { readonly at: number; readonly failures: number }
  readonly outbox: readonly Message[]
  readonly tasks?: readonly Task[]
  readonly lastErrors: readonly EntityError[]
  readonly unreadable?: { readonly reason: string; readonly data: string }
}

function formatTime(at: number): string {
  const date = new Date(at)
  const isToday = date.toDateString() === new Date().toDateString()
  return isToday ? date.toLocaleTimeString() : date.toLocaleString()
}

function shorten(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length)}… (shortened)`
}

interface FailuresProps {
  readonly title: string
  readonly failures: readonly (EntityError & { readonly key?: string })[]
  /** Renders a key. Without it, the table has no column for keys. */
  readonly link?: (key: string) => preact.ComponentChild
}

export function Failures({ title, failures, link }: FailuresProps) {
  return (
    <div class="scroll">
      <table class="failures">
        <caption>{title}</caption>
        <thead>
          <tr>
            {link && <th scope="col">Key</th>}
            <th scope="col">What failed</th>
            <th scope="col" class="number">
              Failures
            </th>
            <th scope="col">Since</th>
            <th scope="col">Latest error</th>
          </tr>
        </thead>
        <tbody>
          {failures.map(({ key = '', kind, count, since, message }) => (
            <tr key={`${kind} ${key}`}>
              {link && <th scope="row">{link(key)}</th>}
              <td class={kind === 'call' ? '' : 'bad'}>{kind}</td>
              <td class="number count">{count.toLocaleString()}</td>
              <td class="since">{formatTime(since)}</td>
              <td class="text">
                <bdi>{message}</bdi>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

function Outbox({ messages }: { readonly messages: readonly Message[] }) {
  return (
    <div class="scroll">
      <table>
        <caption>
          Undelivered messages
          {messages.length > MAX_MESSAGES && ` (the oldest ${MAX_MESSAGES} of ${messages.length})`}
        </caption>
        <thead>
          <tr>
            {['Id', 'Receiver', 'Sent', 'Call'].map((title) => (
              <th scope="col">{title}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {messages.slice(0, MAX_MESSAGES).map(({ id, type, key, method, args, sentAt }) => (
            <tr>
              <td>
                <code>{id}</code>
              </td>
              <td>
                <bdi>{type}</bdi> <bdi>{shorten(JSON.stringify(key), MAX_ARGUMENTS_LENGTH)}</bdi>
              </td>
              <td>{sentAt === undefined ? '–' : formatTime(sentAt)}</td>
              <td class="text">
                <code>
                  {method}({shorten(args.join(', '), MAX_ARGUMENTS_LENGTH)})
                </code>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

function Tasks({ tasks }: { readonly tasks: readonly Task[] }) {
  return (
    <div class="scroll">
      <table>
        <caption>Tasks</caption>
        <thead>
          <tr>
            {['Status', 'Started', 'Attempt', 'Next attempt', 'Task'].map((title) => (
              <th scope="col">{title}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {tasks.map(({ name, status, args, startedAt, attempt, retryAt }) => (
            <tr>
              <td>{status}</td>
              <td>{formatTime(startedAt)}</td>
              <td>{attempt}</td>
              <td>{retryAt === undefined ? '–' : formatTime(retryAt)}</td>
              <td class="text">
                <code>
                  {name}({shorten(args.join(', '), MAX_ARGUMENTS_LENGTH)})
                </code>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

function Contents({ details }: { readonly details: Details }) {
  const {
    owner,
    ownerVersion,
    version,
    alarm,
    outbox,
    tasks = [],
    lastErrors,
    unreadable,
  } = details
  const text = unreadable?.data ?? details.encodedState ?? JSON.stringify(details.state, null, 2)
  const isTooNew = (version ?? 0) > ownerVersion
  const failures = alarm?.failures ? `, after ${alarm.failures} failed attempts` : ''
  const stored = [
    { name: 'stateSize', text: formatSize(details.stateBytes) },
    { name: 'stateVersion', text: `${version ?? '–'}`, isBad: isTooNew },
    { name: 'codeVersion', text: `${ownerVersion}`, isBad: isTooNew },
    { name: 'alarm', text: alarm ? formatTime(alarm.at) + failures : '–', isBad: failures !== '' },
  ]
  return (
    <>
      <Figures figures={[{ name: 'owner', text: owner }, ...(unreadable ? [] : stored)]} />
      {!details.exists && <p>This entity has no stored state, alarm or messages.</p>}
      {unreadable && <p class="bad">The stored record cannot be read: {unreadable.reason}</p>}
      {lastErrors.length > 0 && <Failures title="Errors" failures={lastErrors} />}
      {tasks.length > 0 && <Tasks tasks={tasks} />}
      {outbox.length > 0 && <Outbox messages={outbox} />}
      {text !== undefined && (
        <figure>
          <figcaption>{unreadable ? 'Stored record' : 'State'}</figcaption>
          <pre tabIndex={0}>{shorten(text, MAX_TEXT_LENGTH)}</pre>
        </figure>
      )}
    </>
  )
}

interface EntityDetailsProps {
  readonly type: string
  /** A new object moves the focus to the details again. */
  readonly request: { readonly key: string }
  close(): void
}

/** Shows what is stored for one entity, and why it is failing. */
export function EntityDetails({ type, request, close }: EntityDetailsProps) {
  const { key } = request
  const { data, error } = useEntityRoute<Details>('inspect', { type, key }, REFRESH_MS)
  const section = useRef<HTMLElement>(null)
  useEffect(() => section.current?.focus(), [request])
  return (
    <section ref={section} tabIndex={-1} class="card details" aria-label="Entity details">
      <button onClick={close}>Close</button>
      <h4>
        Entity <bdi>{key}</bdi>
      </h4>
      {error !== undefined && <p class="bad">The entity cannot be read: {error}</p>}
      {data ? <Contents details={data} /> : error === undefined && <p class="quiet">Loading …</p>}
    </section>
  )
}
