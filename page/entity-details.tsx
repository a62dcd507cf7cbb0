import { useEffect, useRef, useState } from 'preact/hooks'
import { Figures } from './adapters.tsx'
import { formatSize } from './data.ts'
import { type Details, type Repair, formatTime, shorten, stateTextOf } from './entity-data.ts'
import { Failures } from './entity-failures.tsx'
import { describeRepair, repairsOf } from './entity-repairs.ts'
import { useEntityRoute } from './entity-route.ts'
import { Dropped, Logs, Outbox, Tasks } from './entity-tables.tsx'
import { RepairDialog } from './repair-dialog.tsx'
import type { Selection } from './selection.ts'

const REFRESH_MS = 2_000
/** `gyre entities show` prints a longer state in full. */
const MAX_TEXT_LENGTH = 20_000

function Contents({ details, refresh }: { readonly details: Details; refresh(): void }) {
  const { owner, ownerVersion, version, alarm, lastErrors, unreadable } = details
  const [repair, setRepair] = useState<Repair>()
  const [result, setResult] = useState<string>()
  const select = (next: Repair): void => {
    setResult(undefined)
    setRepair(next)
  }
  const report = (next: string): void => {
    setResult(`${formatTime(Date.now())} ${next}`)
    refresh()
  }
  const text = unreadable?.data ?? stateTextOf(details)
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
      {!details.exists && <p>This entity has no stored state, alarm or undelivered messages.</p>}
      {unreadable && <p class="bad">The stored record cannot be read: {unreadable.reason}</p>}
      {lastErrors.length > 0 && <Failures title="Errors" failures={lastErrors} />}
      <div role="group" aria-label="Repairs" class="buttons">
        {repairsOf(details).map((one) => {
          const { name } = describeRepair(one)
          return (
            <button key={name} onClick={() => select(one)}>
              {name}…
            </button>
          )
        })}
      </div>
      <p>
        <output>{result}</output>
      </p>
      {repair && (
        <RepairDialog
          details={details}
          repair={repair}
          report={report}
          closed={() => setRepair(undefined)}
        />
      )}
      <Tasks details={details} />
      <Outbox details={details} select={select} />
      <Dropped details={details} select={select} />
      {text !== undefined && (
        <figure>
          <figcaption>{unreadable ? 'Stored record' : 'State'}</figcaption>
          <pre tabIndex={0}>{shorten(text, MAX_TEXT_LENGTH)}</pre>
        </figure>
      )}
      <Logs details={details} />
    </>
  )
}

interface EntityDetailsProps {
  /** A new object moves the focus to the details again. */
  readonly request: Required<Selection>
  close(): void
}

/** Shows what is stored for one entity and why it is failing, and offers its repairs. */
export function EntityDetails({ request, close }: EntityDetailsProps) {
  const { type, key } = request
  const { data, error, refresh } = useEntityRoute<Details>(
    'entities/inspect',
    { type, key, logEnds: 'true' },
    REFRESH_MS,
  )
  const section = useRef<HTMLElement>(null)
  useEffect(() => section.current?.focus(), [request])
  const isLoaded = data !== undefined
  useEffect(() => void section.current?.scrollIntoView({ block: 'nearest' }), [isLoaded])
  return (
    <section ref={section} tabIndex={-1} class="card details" aria-label="Entity details">
      <button onClick={close}>Close</button>
      <h4>
        Entity <bdi>{key}</bdi>
      </h4>
      {error !== undefined && <p class="bad">The entity cannot be read: {error}</p>}
      {data ? (
        <Contents details={data} refresh={refresh} />
      ) : (
        error === undefined && <p class="quiet">Loading …</p>
      )}
    </section>
  )
}
