import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { AdminToken, ExpiryNote, NoTokenNote, TokenInput, tokenIn } from './admin-token.tsx'
import { formatDuration, formatMs, formatRate, formatSize, read } from './data.ts'
import type { EntityError } from './entity-data.ts'
import { EntityDetails } from './entity-details.tsx'
import { Failures } from './entity-failures.tsx'
import { ENTITY_TIMEOUT_MS, useEntityRoute } from './entity-route.ts'
import type { Selection } from './selection.ts'
import { TypeTasks } from './type-tasks.tsx'

const KEYS_PER_PAGE = 50

type Ranking = readonly (readonly [key: string, value: number])[]

/** The response of `GET /entities/notable`. */
interface NotableKeys {
  readonly busiest: Ranking
  readonly slowest: Ranking
  readonly slowestMethods?: readonly (readonly [key: string, method: string])[]
  readonly largest: Ranking
  readonly failing: readonly (EntityError & { readonly key: string })[]
}

interface EntityKeysProps {
  readonly type: string
  /** The size of the cluster. Each refresh queries every member. */
  readonly members: number
  readonly hasRules: boolean
  readonly taskFailures: number
  readonly request: Selection | undefined
  show(request: Selection): void
}

/** Shows the keys of an entity type, once the user has entered the admin token. */
export function EntityKeys(props: EntityKeysProps) {
  const { token } = useContext(AdminToken)
  return <div>{token === '' ? <TokenForm {...props} /> : <Keys {...props} />}</div>
}

export function TokenForm({
  type,
  request,
  isQueue,
}: Pick<EntityKeysProps, 'type' | 'request'> & { readonly isQueue?: boolean }) {
  const { setToken, isMissing } = useContext(AdminToken)
  const [error, setError] = useState<string>()
  const field = useRef<HTMLInputElement>(null)
  const key = request?.key
  useEffect(() => {
    if (key !== undefined) field.current?.focus()
  }, [key])
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault()
    const token = tokenIn(event)
    try {
      await read(`entities/notable?${new URLSearchParams({ type })}`, token, ENTITY_TIMEOUT_MS)
      setToken(token)
    } catch (cause) {
      setError(`The keys cannot be read: ${(cause as Error).message}`)
    }
  }
  if (isMissing) return <NoTokenNote subject="Keys, errors and their actions" />
  const noun = isQueue ? 'key' : 'entity'
  return (
    <form onSubmit={(event) => void submit(event)}>
      <label>
        {key === undefined ? (
          `Keys, errors, ${isQueue ? 'jobs and actions' : 'state and task operations'} require`
        ) : (
          <>
            The {noun} <bdi>{key}</bdi> requires
          </>
        )}{' '}
        the admin token <TokenInput inputRef={field} />
      </label>
      <button>Show {key === undefined ? 'keys' : noun}</button>
      <ExpiryNote />
      <output class="bad">{error}</output>
    </form>
  )
}

/** Returns a function that renders a key as a button that shows it. */
export function linkTo(type: string, show: EntityKeysProps['show']) {
  return (key: string) => (
    <button class="key" title={key} onClick={() => show({ type, key })}>
      <bdi>{key}</bdi>
    </button>
  )
}

function Keys({ type, members, hasRules, taskFailures, request, show }: EntityKeysProps) {
  const { setToken } = useContext(AdminToken)
  const everyMs = Math.max(2_000, 40 * members)
  const { data, error } = useEntityRoute<NotableKeys>('entities/notable', { type }, everyMs)
  const link = linkTo(type, show)
  const ranking = (
    title: string,
    rows: Ranking,
    format: (value: number, key: string) => string,
  ) => (
    <table>
      <caption>{title}</caption>
      <tbody>
        {rows.map(([key, value]) => (
          <tr key={key}>
            <th scope="row">{link(key)}</th>
            <td class="number">{format(value, key)}</td>
          </tr>
        ))}
        {rows.length === 0 && (
          <tr>
            <td class="quiet">None</td>
          </tr>
        )}
      </tbody>
    </table>
  )
  return (
    <>
      {error !== undefined && <p class="bad">The keys cannot be refreshed: {error}</p>}
      {data && data.failing.length > 0 && (
        <Failures
          title="Failing keys (up to ten recent failures of each kind)"
          failures={data.failing}
          link={link}
        />
      )}
      {request?.key !== undefined && (
        <EntityDetails
          key={request.key}
          request={request as Required<Selection>}
          close={() => show({ type })}
        />
      )}
      <TypeTasks
        type={type}
        hasRules={hasRules}
        failures={taskFailures}
        everyMs={everyMs}
        link={link}
      />
      {data && (
        <div class="rankings">
          {ranking(
            'Busiest keys, last minute',
            data.busiest,
            (rate) => `${formatRate(rate)} calls/s`,
          )}
          {ranking('Slowest keys, last minute', data.slowest, (ms, key) => {
            const method = new Map(data.slowestMethods).get(key)
            return method === undefined ? formatMs(ms) : `${method}() ${formatMs(ms)}`
          })}
          {ranking('Largest keys', data.largest, formatSize)}
        </div>
      )}
      <KeySearch type={type} noun="entity" link={link} inspect={(key) => show({ type, key })} />
      <p>
        <button onClick={() => setToken('')}>Hide keys</button>
      </p>
    </>
  )
}

interface KeySearchProps {
  readonly noun: string
  readonly type: string
  link(key: string): preact.ComponentChild
  inspect(key: string): void
}

/** One page of keys, and the request that produced it. */
interface Listing {
  readonly prefix: string
  readonly keys: readonly string[]
  readonly cursor?: string
  readonly note?: string
  /** When the page arrived. */
  readonly at?: number
}

export function KeySearch({ type, noun, link, inspect }: KeySearchProps) {
  const { token } = useContext(AdminToken)
  const [text, setText] = useState('')
  const [listing, setListing] = useState<Listing>()
  const latest = useRef(0)
  const list = async (prefix: string, cursor: string = ''): Promise<void> => {
    const query = new URLSearchParams({ type, prefix, cursor, limit: `${KEYS_PER_PAGE}` })
    const request = ++latest.current
    setListing({ prefix, keys: [], note: 'Loading …' })
    const page = await read<Listing>(`entities/keys?${query}`, token, ENTITY_TIMEOUT_MS).catch(
      ({ message }: Error) => ({ keys: [], note: `The keys cannot be listed: ${message}` }),
    )
    if (request === latest.current) setListing({ ...page, prefix, at: Date.now() })
  }
  const submit = (event: Event): void => {
    event.preventDefault()
    void list(text)
  }
  const none = listing?.cursor === undefined ? 'No keys found.' : 'No keys found on this page.'
  return (
    <>
      <form onSubmit={submit}>
        <label>
          Key or prefix{' '}
          <input value={text} onInput={(event) => setText(event.currentTarget.value)} />
        </label>
        <button>List keys</button>
        <button type="button" disabled={text === ''} onClick={() => inspect(text)}>
          Show {noun}
        </button>
      </form>
      {listing && (
        <ul class="keys" aria-label="Keys">
          {listing.keys.map((key) => (
            <li>{link(key)}</li>
          ))}
          {listing.keys.length === 0 && <li class="quiet">{listing.note ?? none}</li>}
          {listing.cursor !== undefined && (
            <li>
              <button onClick={() => void list(listing.prefix, listing.cursor)}>Next page</button>
            </li>
          )}
        </ul>
      )}
      {listing?.at !== undefined && listing.note === undefined && (
        <p class="quiet">Listed {formatDuration(Date.now() - listing.at)} ago.</p>
      )}
    </>
  )
}
