import { render } from 'preact'
import { useState } from 'preact/hooks'
import { Actions, type ActionRequest } from './actions.tsx'
import { Adapters } from './adapters.tsx'
import { AdminToken, useTokenState } from './admin-token.tsx'
import { Agreement } from './agreement.tsx'
import {
  AccessDenied,
  REQUEST_TIMEOUT_MS,
  read,
  formatDuration,
  type AgreementReport,
  type Pages,
  type Status,
} from './data.ts'
import { Changes } from './changes.tsx'
import { Entities } from './entities.tsx'
import { type FigureHistory, type TypeFigures, addSample } from './entity-figures.ts'
import { ENTITY_TIMEOUT_MS } from './entity-route.ts'
import { keepFocus } from './focus-keeper.ts'
import { Id } from './id.tsx'
import { Login } from './login.tsx'
import { Members } from './members.tsx'
import { usePeers, withPeerTroubles } from './peers.ts'
import { usePolling } from './polling.ts'
import { Queues } from './queues.tsx'
import { Rings } from './rings.tsx'
import { Schedules } from './schedules.tsx'
import { runningKeysOf } from './running-keys.ts'
import { useSelection } from './selection.ts'
import { Links, NoResponse, HealthSummary, StaleNotice, headlineOf } from './health-summary.tsx'

/**
 * Interval between agreement checks. It grows with the cluster, because each check queries every
 * member.
 */
const everyMs = (members: number): number => Math.max(1_000, 20 * members)
const PAGES_EVERY_MS = 60_000
const TIME_ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone

/** The latest status from the member, and the time at which it arrived. */
interface Seen {
  readonly status: Status
  readonly at: number
}

function Page() {
  const [seen, setSeen] = useState<Seen>()
  const [agreed, setAgreed] = useState<AgreementReport>()
  const [pages, setPages] = useState<Pages>({})
  const [lost, setLost] = useState<string>()
  const [denial, setDenial] = useState<AccessDenied>()
  const [wish, setWish] = useState<ActionRequest>()
  const [figures, setFigures] = useState<FigureHistory>({ samples: [] })
  const [selection, select] = useSelection()
  const tokenState = useTokenState(seen !== undefined && lost === undefined)
  const [now, setNow] = useState(Date.now())
  const peers = usePeers(seen?.status)
  usePolling(async () => {
    try {
      const status = await read<Status>('status')
      setSeen({ status, at: Date.now() })
      setLost(undefined)
      setDenial(undefined)
    } catch (error) {
      setDenial(error instanceof AccessDenied ? error : undefined)
      const { name, message } = error as Error
      setLost(
        name === 'TimeoutError' ? `timed out after ${formatDuration(REQUEST_TIMEOUT_MS)}` : message,
      )
    }
    return 1_000
  }, true)
  // Poll the agreement report separately from the status, because a single hung member delays that
  // report by several seconds.
  usePolling(async () => {
    const told = await read<AgreementReport>('agreement').catch(() => undefined)
    setAgreed(told)
    const asked = told?.views.reduce((sum, { observers }) => sum + observers.length, 0)
    return everyMs(asked ?? 0)
  })
  // The headline includes the stores' problems on other members, so the title depends on this.
  usePolling(async () => {
    const types = await read<TypeFigures[]>('entities', undefined, ENTITY_TIMEOUT_MS).catch(
      (error: Error) => {
        // The login form replaces the page until the member shows its status.
        if (error instanceof AccessDenied) return
        setFigures(({ samples }) => ({ samples, error: error.message }))
      },
    )
    if (types)
      setFigures(({ samples }) => ({ samples: addSample(samples, { types, at: Date.now() }) }))
    const requests = types?.reduce(
      (sum, { members, silent }) => sum + members.length + silent.length,
      0,
    )
    return 2 * everyMs(requests ?? 0)
  }, true)
  // Fetch the URLs of the other members' status pages in advance, so that the page can link to them
  // if this member stops responding.
  usePolling(async () => {
    const told = await read<Pages>('pages').catch(() => undefined)
    if (told) setPages(told)
    return told ? PAGES_EVERY_MS : 5_000
  })
  usePolling(async () => {
    setNow(Date.now())
    return 1_000
  })
  if (denial !== undefined) {
    document.title = 'gyre: the status is not public'
    return <Login denial={denial} onLogin={tokenState.setToken} />
  }
  if (seen === undefined) {
    document.title = lost === undefined ? 'gyre' : 'gyre: no response'
    if (lost === undefined) return <p role="status">Loading the cluster status …</p>
    return <NoResponse status={undefined} ageMs={0} reason={lost} pages={pages} />
  }
  const types = figures.samples.at(-1)?.types ?? []
  const status = withPeerTroubles(seen.status, peers, types)
  const keys = runningKeysOf(status, peers)
  const ageMs = Math.max(0, now - seen.at)
  const headline = headlineOf({ status, figures, keys })
  document.title = `${status.cluster}: ${lost === undefined ? headline : 'no response'}`
  const act = (next: ActionRequest): void => setWish({ ...next })
  return (
    <AdminToken.Provider value={tokenState}>
      <header>
        <h1>{status.cluster}</h1>
        {lost === undefined ? (
          <HealthSummary
            pages={pages}
            status={status}
            keys={keys}
            figures={figures}
            act={act}
            showType={(type) => select({ type })}
          />
        ) : (
          <NoResponse status={status} ageMs={ageMs} reason={lost} pages={pages} />
        )}
        <p class="quiet">
          As seen by <Id id={status.id} />, {formatDuration(ageMs)} ago. Times are in {TIME_ZONE}.{' '}
          {lost === undefined && (
            <Links lead="View from another member:" status={status} pages={pages} />
          )}
        </p>
      </header>
      {lost !== undefined && <StaleNotice id={status.id} ageMs={ageMs} />}
      <main class={lost === undefined ? '' : 'old'}>
        <div class="two">
          <Members status={status} keys={keys} pages={pages} act={act} />
          <Changes />
        </div>
        <Queues
          status={status}
          history={figures}
          isLost={lost !== undefined}
          request={selection}
          show={select}
        />
        <Entities
          status={status}
          history={figures}
          isLost={lost !== undefined}
          request={selection}
          show={select}
        />
        <Schedules status={status} figures={figures} />
        <Adapters status={status} types={types.map(({ type }) => type)} />
        <Rings status={status} />
        {agreed && <Agreement agreed={agreed} />}
        <Actions status={status} request={wish} />
      </main>
    </AdminToken.Provider>
  )
}

keepFocus()
render(<Page />, document.body)
