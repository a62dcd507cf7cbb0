import { useEffect, useRef, useState } from 'preact/hooks'
import { REQUEST_TIMEOUT_MS, type Status } from './data.ts'
import { Id } from './id.tsx'

const ACTIONS = {
  drain: 'Drain all slots from this member',
  weight: 'Change the weight of this member',
  forget: 'Permanently remove (forget) a faulty member',
  leave: 'Make this member leave the cluster',
} as const

/** A request to prefill the action form. Buttons elsewhere on the page create these requests. */
export interface ActionRequest {
  readonly action: keyof typeof ACTIONS
  /** The action's argument, which is a weight or a member id. Empty if the action takes none. */
  readonly of: string
}

/**
 * The result that is shown after an action. After a drain, `undo` holds the member's previous
 * weight.
 */
interface ActionResult {
  readonly text: string
  readonly isDone: boolean
  readonly undo?: number
  /** Whether the member has rejected a drain that the operator can force. */
  readonly canForce?: boolean
}

interface ActionsProps {
  readonly status: Status
  readonly request: ActionRequest | undefined
}

/** A form for running admin actions on the member that serves this page. */
export function Actions({ status: { id, members }, request: wish }: ActionsProps) {
  const [{ action, of }, setForm] = useState<ActionRequest>({ action: 'drain', of: '' })
  const [token, setToken] = useState('')
  const [result, setResult] = useState<ActionResult>()
  const details = useRef<HTMLDetailsElement>(null)
  const tokenField = useRef<HTMLInputElement>(null)
  const needsMore = action === 'weight' || action === 'forget'
  const change = (next: ActionRequest): void => {
    setForm(next)
    // Clear the result, because it belongs to the previous action.
    setResult(undefined)
  }
  useEffect(() => {
    if (wish === undefined || details.current === null) return
    change(wish)
    details.current.open = true
    tokenField.current?.focus()
  }, [wish])

  const send = async (next: ActionRequest, isForced = false): Promise<void> => {
    const query = `of=${encodeURIComponent(next.of)}${isForced ? '&force=true' : ''}`
    const what = `${next.action}${next.of === '' ? '' : ` ${next.of}`}`
    const { weight = 1 } = members.find((one) => one.id === id) ?? {}
    setResult({ text: `${what}: waiting for ${id} …`, isDone: true })
    try {
      const answer = await fetch(`actions/${next.action}?${query}`, {
        method: 'POST',
        headers: { authorization: `Bearer ${token}` },
        signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
      })
      const text = (await answer.text()).trim()
      if (!answer.ok) {
        const canForce = next.action === 'drain' && answer.status === 400
        return setResult({ text: `${id} rejected "${what}": ${text}`, isDone: false, canForce })
      }
      const undo = next.action === 'drain' && weight !== 0 ? weight : undefined
      setResult({ text: `${what}: done by ${id}`, isDone: true, undo })
    } catch (error) {
      const why = `no response from ${id} (${(error as Error).message})`
      const text = `${what}: ${why}. The action may still have been applied, so check the status before you retry.`
      setResult({ text, isDone: false })
    }
  }
  const run = (event: Event): void => {
    event.preventDefault()
    const wanted = { action, of: needsMore ? of : '' }
    if (confirm(`${id}: ${ACTIONS[action]}${needsMore ? ` (${of})` : ''}?`)) void send(wanted)
  }
  return (
    <details ref={details} class="card">
      <summary>
        Manage <Id id={id} />
      </summary>
      <form onSubmit={run}>
        <label>
          Action{' '}
          <select
            value={action}
            onChange={(event) =>
              change({ action: event.currentTarget.value as ActionRequest['action'], of: '' })
            }
          >
            {Object.entries(ACTIONS).map(([name, says]) => (
              <option value={name}>{says}</option>
            ))}
          </select>
        </label>
        {needsMore && (
          <label>
            {action === 'weight' ? 'Weight' : 'Member'}{' '}
            <input
              required
              value={of}
              onInput={(event) => change({ action, of: event.currentTarget.value })}
            />
          </label>
        )}
        <label>
          Admin token{' '}
          <input
            ref={tokenField}
            type="password"
            autocomplete="off"
            required
            value={token}
            onInput={(event) => setToken(event.currentTarget.value)}
          />
        </label>
        <button>Run</button>
      </form>
      <p>
        <output class={result?.isDone === false ? 'bad' : ''}>{result?.text}</output>{' '}
        {result?.canForce && (
          <button onClick={() => void send({ action: 'drain', of: '' }, true)}>
            Force the drain
          </button>
        )}
        {result?.undo !== undefined && (
          <button onClick={() => void send({ action: 'weight', of: `${result.undo}` })}>
            Restore weight {result.undo}
          </button>
        )}
      </p>
    </details>
  )
}
