// The tables of an entity's view. Each table renders nothing if it would be empty.
import { type Details, type Repair, formatTime, shorten } from './entity-data.ts'
import { Id } from './id.tsx'
import { Table } from './table.tsx'

/** Limits on what is displayed. `gyre entities show` prints everything. */
const MAX_ARGUMENTS_LENGTH = 200
const MAX_MESSAGES = 20

interface Props {
  readonly details: Details
  select(repair: Repair): void
}

function callOf(name: string, args: readonly string[]): string {
  return `${name}(${shorten(args.join(', '), MAX_ARGUMENTS_LENGTH)})`
}

function captionOf(title: string, { length }: readonly unknown[]): string {
  return length > MAX_MESSAGES ? `${title} (the oldest ${MAX_MESSAGES} of ${length})` : title
}

export function Tasks({
  details: { tasks = [], failedTasks = [], owner },
}: Pick<Props, 'details'>) {
  if (tasks.length + failedTasks.length === 0) return null
  return (
    <Table
      caption="Tasks"
      columns={['Status', 'Runner', 'Started', 'Attempt', 'Next attempt', 'Task']}
    >
      {tasks.map(({ name, status, runner = owner, args, startedAt, attempt, retryAt }) => (
        <tr>
          <td>{status}</td>
          <td>{status === 'running' ? <Id id={runner} /> : '–'}</td>
          <td>{formatTime(startedAt)}</td>
          <td>{attempt}</td>
          <td>{retryAt === undefined ? '–' : formatTime(retryAt)}</td>
          <td class="text">
            <code>{callOf(name, args)}</code>
          </td>
        </tr>
      ))}
      {failedTasks.map(({ name, args = ['…'], error }) => (
        <tr>
          <td class="bad" colSpan={5}>
            failed, and kept
          </td>
          <td class="text">
            <code>{callOf(name, args)}</code> <bdi>{error}</bdi>
          </td>
        </tr>
      ))}
    </Table>
  )
}

export function Outbox({ details: { outbox }, select }: Props) {
  if (outbox.length === 0) return null
  return (
    <Table
      caption={captionOf('Undelivered messages', outbox)}
      columns={['Id', 'Receiver', 'Sent', 'Call', 'Repair']}
    >
      {outbox.slice(0, MAX_MESSAGES).map(({ id, type, key, method, args, sentAt }) => (
        <tr key={id}>
          <td>
            <code>{id}</code>
          </td>
          <td>
            <bdi>{type}</bdi> <bdi>{shorten(JSON.stringify(key), MAX_ARGUMENTS_LENGTH)}</bdi>
          </td>
          <td>{sentAt === undefined ? '–' : formatTime(sentAt)}</td>
          <td class="text">
            <code>{callOf(method, args)}</code>
          </td>
          <td>
            <button
              onClick={() => select({ action: 'cancel', target: id, call: callOf(method, args) })}
            >
              Cancel…
            </button>
          </td>
        </tr>
      ))}
    </Table>
  )
}

export function Dropped({ details: { dropped }, select }: Props) {
  if (dropped === undefined) return null
  const { messages, discarded } = dropped
  return (
    <>
      <Table
        caption={captionOf('Dropped messages', messages)}
        columns={['Sender', 'Rejected', 'Call and error', 'Repair']}
      >
        {messages.slice(0, MAX_MESSAGES).map(({ id, from = '–', method, args, error, at }) => {
          const message = { target: id, call: callOf(method, args) }
          return (
            <tr key={id}>
              <td>
                <bdi>{shorten(from, MAX_ARGUMENTS_LENGTH)}</bdi>
              </td>
              <td>{formatTime(at)}</td>
              <td class="text">
                <code>{message.call}</code> <bdi class="bad">{error}</bdi>
              </td>
              <td>
                <button onClick={() => select({ action: 'resend', ...message })}>Resend…</button>{' '}
                <button onClick={() => select({ action: 'discard', ...message })}>Discard…</button>
              </td>
            </tr>
          )
        })}
      </Table>
      {discarded > 0 && (
        <p class="bad">Messages that exceeded a limit and cannot be resent: {discarded}.</p>
      )}
    </>
  )
}

const NO_END = { entries: [], error: 'the owner has not reported any entries' }

export function Logs({ details: { logs = [], logEnds } }: Pick<Props, 'details'>) {
  return (
    <>
      {logs.map(({ name, start, length }) => {
        const { entries, error } = logEnds?.[name] ?? NO_END
        return (
          <div key={name}>
            <Table
              caption={
                <>
                  Log "<bdi>{name}</bdi>" (the newest {entries.length} of {length.toLocaleString()})
                </>
              }
              columns={['Position', 'Entry']}
            >
              {entries.map((entry, index) => (
                <tr>
                  <td>{start + length - entries.length + index}</td>
                  <td class="text">
                    <code>{entry}</code>
                  </td>
                </tr>
              ))}
            </Table>
            {error !== undefined && <p class="bad">Some entries cannot be read: {error}</p>}
          </div>
        )
      })}
    </>
  )
}
