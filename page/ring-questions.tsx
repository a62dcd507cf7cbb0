// The questions that a user can ask about a ring. Their answers follow the changes of the ring.
import { useEffect, useState } from 'preact/hooks'
import { type KeyOwners, describeOwners } from '../lib/base/status/key-owner.ts'
import { type RingStatus, formatSlots, read } from './data.ts'
import { usePolling } from './polling.ts'

interface PlanSummary {
  readonly moves: number
  readonly loads: Readonly<Record<string, number>>
}

function pathOf(ring: string, route: string, query: Record<string, string>): string {
  return `rings/${encodeURIComponent(ring)}/${route}?${new URLSearchParams(query)}`
}

const REFRESH_MS = 1_000

/** Polls the owner of a key, which must not change. */
function Owner({ path }: { readonly path: string }) {
  const [text, setText] = useState<string>()
  usePolling(async () => {
    const describe = (owners: KeyOwners): string => describeOwners(owners).join('; ')
    setText(await read<KeyOwners>(path).then(describe, describeFailure))
    return REFRESH_MS
  })
  return <>{text && `${text}.`}</>
}

function describeFailure({ message }: Error): string {
  return `The request failed: ${message}`
}

/** Looks up the owner of a routing key, or of an entity. */
export function WhoOwns({ name }: { readonly name: string }) {
  const [key, setKey] = useState<string>()
  const submit = (event: Event): void => {
    event.preventDefault()
    setKey(new FormData(event.target as HTMLFormElement).get('key') as string)
  }
  return (
    <form onSubmit={submit}>
      <label>
        Who owns this key?{' '}
        <input name="key" required autocomplete="off" onInput={() => setKey(undefined)} />
      </label>
      <button>Find owner</button>
      <output>{key && <Owner key={key} path={pathOf(name, 'owner', { key })} />}</output>
    </form>
  )
}

function describePlan({ moves, loads }: PlanSummary): string {
  const most = Math.max(0, ...Object.values(loads))
  if (most === 0) return 'No member could take the slots.'
  return `${formatSlots(moves)} would move, and no member would own more than ${most}.`
}

function Outlook({ path }: { readonly path: string }) {
  const [text, setText] = useState<string>()
  useEffect(
    () => void read<PlanSummary>(path).then(describePlan, describeFailure).then(setText),
    [],
  )
  return <>{text}</>
}

/** Previews how many slots would move if a member left. */
export function WhatIf({ ring }: { readonly ring: RingStatus }) {
  const [selected, select] = useState('')
  const id = ring.shares.some((share) => share.id === selected) ? selected : ''
  // A plan is expensive, so it is computed again only if the placement has changed.
  const placement = JSON.stringify([id, ring.shares.map((share) => [share.id, share.due])])
  return (
    <p>
      <label>
        What if this member left?{' '}
        <select value={id} onChange={(event) => select(event.currentTarget.value)}>
          <option value="">–</option>
          {ring.shares.map((share) => (
            <option key={share.id}>{share.id}</option>
          ))}
        </select>
      </label>{' '}
      <output>
        {id && <Outlook key={placement} path={pathOf(ring.name, 'plan', { remove: id })} />}
      </output>
    </p>
  )
}
