import { useContext, useRef, useState } from 'preact/hooks'
import { AdminToken } from './admin-token.tsx'
import { read, send } from './data.ts'
import { usePolling } from './polling.ts'

/** Longer than the members' own time limit, so that their error arrives instead of a timeout. */
export const ENTITY_TIMEOUT_MS = 15_000

/** The latest response of a route, and the error if the latest request has failed. */
interface RouteState<T> {
  readonly data?: T
  readonly error?: string
}

/** Polls a route with the admin token. Only the query may change, and `refresh` then applies it. */
export function useEntityRoute<T>(
  route: string,
  query: Record<string, string>,
  everyMs: number,
): RouteState<T> & { refresh(): void } {
  const { token } = useContext(AdminToken)
  const current = useRef(query)
  current.current = query
  const [state, setState] = useState<RouteState<T>>({})
  const latest = useRef(0)
  const refresh = async (): Promise<void> => {
    // A slow response from before a repair must not replace a later one.
    const request = ++latest.current
    const path = `${route}?${new URLSearchParams(current.current)}`
    const next = await read<T>(path, token, ENTITY_TIMEOUT_MS).then(
      (data) => ({ data }),
      ({ message }: Error) => ({ error: message }),
    )
    if (request === latest.current) setState(({ data }) => ({ data, ...next }))
  }
  usePolling(() => refresh().then(() => everyMs))
  return { ...state, refresh }
}

/** Sends a change with the admin token, and resolves with the response. */
export async function post<T>(path: string, body: string, token: string): Promise<T> {
  let response: Response
  let text: string
  try {
    response = await send(path, token, ENTITY_TIMEOUT_MS, { method: 'POST', body })
    text = await response.text()
  } catch (cause) {
    const advice = 'The change may still have been applied, so check its effect before you retry.'
    throw new Error(`No response (${(cause as Error).message}). ${advice}`, { cause })
  }
  // A change that is only partly done has an error status too, but its result gives the details.
  if (response.headers.get('content-type') !== 'application/json')
    throw new Error(`The request failed: ${text}`)
  return JSON.parse(text)
}
