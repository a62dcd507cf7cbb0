import type { ComponentChild } from 'preact'
import { useContext, useState } from 'preact/hooks'
import {
  type QueueAction,
  type QueueChange,
  type QueueEndpoint,
  changeAllKeys,
  describeResult,
} from '../lib/base/status/queue-view.ts'
import { AdminToken } from './admin-token.tsx'
import { ConfirmDialog } from './confirm-dialog.tsx'
import { formatDuration, read } from './data.ts'
import { formatTime } from './entity-data.ts'
import { ENTITY_TIMEOUT_MS, post } from './entity-route.ts'

/** The name of each action, and what it does to the jobs that the confirmation counts. */
const TEXTS: Readonly<Record<QueueAction, readonly [name: string, effect: string]>> = {
  retry: ['Retry now', 'will be retried without waiting for its backoff'],
  'set-aside': ['Set aside', 'will be aborted and kept, so that the next job of its key can start'],
  replay: ['Replay', 'will be added to the end of the queue again'],
  discard: ['Discard', 'will be deleted permanently, and will never run'],
  clear: [
    'Clear the key',
    'will be deleted permanently, including any that are running or set aside',
  ],
}

export const ageOf = (at: number): string => formatDuration(Math.max(0, Date.now() - at))

export function countJobs(count: number, isLowerBound: boolean = false): string {
  return `${isLowerBound ? 'At least ' : ''}${count.toLocaleString()} ${count === 1 ? 'job' : 'jobs'}`
}

/** An action that waits for the user's confirmation. */
interface Request {
  readonly name: string
  readonly text: ComponentChild
  run(form: FormData): Promise<string>
}

/** Offers the actions on a queue. `output` renders the confirmation and the latest result. */
export function useQueueActions(type: string, changed: () => void) {
  const { token } = useContext(AdminToken)
  const [request, setRequest] = useState<Request>()
  const [result, setResult] = useState<string>()
  const endpoint: QueueEndpoint = {
    get: (route, query) =>
      read(`${route}?${new URLSearchParams({ type, ...query })}`, token, ENTITY_TIMEOUT_MS),
    change: (change) => post('queues/change', JSON.stringify({ type, ...change }), token),
  }
  const ask = (next: Request): void => {
    setResult(undefined)
    setRequest(next)
  }
  /** Without a key, the action applies to all keys. `jobs` counts what it will affect. */
  const button = (action: QueueAction, target: Partial<QueueChange>, jobs: string) => {
    const { key, job } = target
    const [verb, effect] = TEXTS[action]
    const name = job === undefined && action !== 'clear' ? `${verb} all` : verb
    const run = async (): Promise<string> => {
      if (key !== undefined)
        return describeResult(action, (await endpoint.change({ ...target, action, key })).changed)
      const { changed: count, errors } = await changeAllKeys(endpoint, action)
      if (errors.length === 0) return describeResult(action, count)
      throw new Error(`Changed only ${countJobs(count)}. ${errors[0]}`)
    }
    const text = (
      <>
        <p>
          Queue{' '}
          <b>
            <bdi>{type}</bdi>
          </b>
          {key === undefined ? (
            ', all keys'
          ) : (
            <>
              , key{' '}
              <b>
                <bdi>{key}</bdi>
              </b>
            </>
          )}
          {job && (
            <>
              , job <code>{job}</code>
            </>
          )}
        </p>
        <p>
          {jobs} {effect}.
        </p>
      </>
    )
    return <button onClick={() => ask({ name, text, run })}>{name}…</button>
  }
  const report = (text: string): void => {
    setResult(`${formatTime(Date.now())} ${text}`)
    changed()
  }
  const output = (
    <>
      <p>
        <output>{result}</output>
      </p>
      {request && (
        <ConfirmDialog {...request} report={report} closed={() => setRequest(undefined)}>
          {request.text}
        </ConfirmDialog>
      )}
    </>
  )
  return { ask, button, output, result }
}
