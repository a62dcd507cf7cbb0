import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { AdminToken, ExpiryNote, NoTokenNote, TokenInput, tokenIn } from './admin-token.tsx'
import { REQUEST_TIMEOUT_MS, send, type Status } from './data.ts'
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

/** Returns the request that undoes the drain of the member that serves this page. */
export function undoDrain({ weightBeforeDrain = 1 }: Status): ActionRequest {
  return { action: 'weight', of: `${weightBeforeDrain}` }
}

/** The result that is shown after an action. */
interface ActionResult {
  readonly text: string
  readonly isDone: boolean
  /** Whether the member has rejected a drain that the operator can force. */
  readonly canForce?: boolean
}

interface ActionsProps {
  readonly status: Status
  readonly request: ActionRequest | undefined
}

/** The member responds to a drain or a leave before its slots have moved. */
function outcomeOf({ action }: ActionRequest, response: string, id: string): string {
  if (response === 'done')
    return `${action === 'drain' || action === 'leave' ? 'started' : 'done'} by ${id}`
  const { keptRings } = JSON.parse(response) as { keptRings: string[] }
  return `the weight is 0, but ${id} keeps its slots of ${keptRings.join(', ')}`
}

/** A form for running admin actions on the member that serves this page. */
export function Actions({ status, request: wish }: ActionsProps) {
  const { id, weightBeforeDrain } = status
  const [{ action, of }, setForm] = useState<ActionRequest>({ action: 'drain', of: '' })
  const { token, setToken, isMissing } = useContext(AdminToken)
  const [result, setResult] = useState<ActionResult>()
  const details = useRef<HTMLDetailsElement>(null)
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
    details.current.querySelector<HTMLElement>('[name=token], form button')?.focus()
  }, [wish])

  const perform = async (next: ActionRequest, secret: string, isForced = false): Promise<void> => {
    const query = `of=${encodeURIComponent(next.of)}${isForced ? '&force=true' : ''}`
    const what = `${next.action}${next.of === '' ? '' : ` ${next.of}`}`
    setResult({ text: `${what}: waiting for ${id} …`, isDone: true })
    try {
      const path = `actions/${next.action}?${query}`
      const answer = await send(path, secret, REQUEST_TIMEOUT_MS, { method: 'POST' })
      const text = (await answer.text()).trim()
      // The member checks the token before the arguments.
      if (answer.ok || answer.status === 400) setToken(secret)
      if (!answer.ok) {
        const canForce = next.action === 'drain' && answer.status === 400
        return setResult({ text: `${id} rejected "${what}": ${text}`, isDone: false, canForce })
      }
      setResult({ text: `${what}: ${outcomeOf(next, text, id)}`, isDone: true })
    } catch (error) {
      const why = `no response from ${id} (${(error as Error).message})`
      const text = `${what}: ${why}. The action may still have been applied, so check the status before you retry.`
      setResult({ text, isDone: false })
    }
  }
  const run = (event: Event): void => {
    event.preventDefault()
    const wanted = { action, of: needsMore ? of : '' }
    const secret = token || tokenIn(event)
    if (confirm(`${id}: ${ACTIONS[action]}${needsMore ? ` (${of})` : ''}?`))
      void perform(wanted, secret)
  }
  return (
    <details ref={details} class="card">
      <summary>
        Manage <Id id={id} />
      </summary>
      {isMissing ? (
        <NoTokenNote subject="Actions" />
      ) : (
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
          {token === '' && (
            <label>
              Admin token <TokenInput />
            </label>
          )}
          <button>Run</button>
          <ExpiryNote />
        </form>
      )}
      <p>
        <output class={result?.isDone === false ? 'bad' : ''}>{result?.text}</output>{' '}
        {token !== '' && result?.canForce && (
          <button onClick={() => void perform({ action: 'drain', of: '' }, token, true)}>
            Force the drain
          </button>
        )}
        {token !== '' && weightBeforeDrain !== undefined && (
          <button onClick={() => void perform(undoDrain(status), token)}>
            Restore weight {weightBeforeDrain}
          </button>
        )}
      </p>
    </details>
  )
}
