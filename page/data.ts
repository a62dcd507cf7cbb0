// The data that the status page fetches from the member that serves it. See
// lib/cluster/diagnostics/status.ts.

export interface MemberStatus {
  readonly id: string
  readonly endpoint: string
  readonly state: 'alive' | 'suspect' | 'faulty' | 'left'
  readonly sinceMs: number
  readonly degraded: boolean
  readonly weight: number
  readonly zone?: string
  /** The rings that the member takes part in. With `host: false`, a type's ring is absent. */
  readonly rings?: readonly string[]
  readonly withdrawnFrom?: readonly string[]
  readonly leavingFrom?: readonly string[]
  readonly rttMs?: number
  readonly accusers: readonly string[]
}

export interface RingStatus {
  readonly name: string
  readonly mode: string
  readonly slots: number
  readonly settled: boolean
  readonly voters: readonly string[]
  readonly shares: readonly RingShare[]
  readonly withoutBalance?: readonly string[]
  /** The workers of `eachKey` on the reporting member. Absent unless that member has called `eachKey`. */
  readonly runningKeys?: number
  readonly hasKeyList?: boolean
  readonly slowHandlerMs?: number
  readonly hasAbortedRuns?: boolean
}

interface RingShare {
  readonly id: string
  readonly owned: number
  readonly due: number
  /** The member's share of the load, from 0 to 1, if the ring balances its load. */
  readonly load?: number
  readonly hotSlot?: number
  readonly refusesSlots?: string
  /** Present while the hosts of an entity type run different versions. */
  readonly version?: number
  readonly markedSlots?: number
}

/**
 * A problem that the member has diagnosed. The page only displays problems and does not detect any
 * itself.
 */
export interface Trouble {
  readonly code: string
  readonly urgent: boolean
  readonly message: string
  readonly sinceMs: number
  readonly effect: string
  readonly help: string
  readonly members: readonly string[]
  readonly ring?: string
  /** Added by the page to a problem that several members report. */
  readonly details?: string
}

/** A distribution. `atMost` lists the upper bound of each bucket with its cumulative count. */
export interface HistogramView {
  readonly count: number
  readonly sum: number
  readonly atMost: readonly (readonly [bound: number, count: number])[]
}

/** The measurements that an adapter reports. Histograms are in milliseconds. */
export interface AdapterStatus {
  readonly adapter: string
  readonly name: string
  readonly gauges?: Readonly<Record<string, number>>
  readonly counters?: Readonly<Record<string, number>>
  readonly histograms?: Readonly<Record<string, HistogramView>>
  readonly labelled?: readonly LabelledFigures[]
}

export interface LabelledFigures extends Pick<AdapterStatus, 'gauges' | 'counters' | 'histograms'> {
  readonly labels: Readonly<Record<string, string>>
}

export interface Status {
  readonly cluster: string
  readonly id: string
  readonly phase: string
  readonly members: readonly MemberStatus[]
  readonly rings: readonly RingStatus[]
  /** Why no slots of some rings are assigned to this member. */
  readonly idle?: readonly { readonly message: string; readonly rings: readonly string[] }[]
  readonly adapters?: readonly AdapterStatus[]
  readonly troubles: readonly Trouble[]
  /** Whether a process without a key can join over the network. */
  readonly open?: boolean
  readonly weightBeforeDrain?: number
}

/** A view of the cluster that the `observers` share. `states` maps each member id to its state. */
export interface View {
  readonly observers: readonly string[]
  readonly states?: Readonly<Record<string, string>>
}

export interface AgreementReport {
  readonly views: readonly View[]
  readonly silent: readonly string[]
}

/** The status page URLs of other members, by member id. */
export type Pages = Readonly<Record<string, string>>

/**
 * Timeout for each request. Without a timeout, the page would keep showing a hung member as
 * healthy.
 */
export const REQUEST_TIMEOUT_MS = 3_000

/** The error for a request that needs the admin token (401), or that only loopback may send (403). */
export class AccessDenied extends Error {
  readonly acceptsToken: boolean

  constructor(status: number, message: string) {
    super(message)
    this.acceptsToken = status === 401
  }
}

/** The admin token with which a page on another host reads the status. It is never stored. */
let statusToken: string | undefined

/** Checks an admin token, and then sends it with every request for the status. */
export async function logIn(token: string): Promise<void> {
  await read('status', token)
  statusToken = token
}

const rejectionListeners = new Set<(token: string) => void>()

/** Calls `listener` with each token that the member rejects, until the returned function is called. */
export function onRejectedToken(listener: (token: string) => void): () => void {
  rejectionListeners.add(listener)
  return () => void rejectionListeners.delete(listener)
}

/** Sends a request to the admin server that serves this page. */
export async function send(
  path: string,
  token: string | undefined,
  timeoutMs: number,
  init?: RequestInit,
): Promise<Response> {
  const headers = token === undefined ? undefined : { authorization: `Bearer ${token}` }
  const answer = await fetch(path, { ...init, headers, signal: AbortSignal.timeout(timeoutMs) })
  if (answer.status === 401 && token) for (const listener of rejectionListeners) listener(token)
  return answer
}

/** Fetches JSON from the admin server. */
export async function read<T>(
  path: string,
  token: string | undefined = statusToken,
  timeoutMs: number = REQUEST_TIMEOUT_MS,
): Promise<T> {
  const answer = await send(path, token, timeoutMs)
  const { status } = answer
  if (status === 401 || status === 403) throw new AccessDenied(status, await answer.text())
  if (!answer.ok) throw new Error((await answer.text()).trim())
  return (await answer.json()) as T
}

/** Formats a duration in a suitable unit, such as `12 s` or `3 h`. */
export function formatDuration(ms: number): string {
  const seconds = Math.floor(ms / 1_000)
  if (seconds < 60) return `${seconds} s`
  if (seconds < 3_600) return `${Math.floor(seconds / 60)} min`
  if (seconds < 172_800) return `${Math.floor(seconds / 3_600)} h`
  return `${Math.floor(seconds / 86_400)} d`
}

/** Formats a short duration, such as `2.5 ms`. `prefix` is omitted if there is no duration. */
export function formatMs(ms: number | undefined, prefix: string = ''): string {
  if (ms === undefined) return '–'
  return prefix + (ms < 1_000 ? `${formatRate(ms)} ms` : `${formatRate(ms / 1_000)} s`)
}

/** Formats a number with one decimal place if it is small. Only 0 itself is shown as 0. */
export function formatRate(value: number | undefined): string {
  if (value === undefined) return '–'
  if (value > 0 && value < 0.05) return `< ${formatRate(0.1)}`
  return value.toLocaleString(undefined, { maximumFractionDigits: value < 10 ? 1 : 0 })
}

export function formatSlots(count: number): string {
  return `${count} ${count === 1 ? 'slot' : 'slots'}`
}

export function formatSize(bytes: number): string {
  return bytes < 1_000 ? `${bytes} B` : `${formatRate(bytes / 1_000)} kB`
}

/** Compares strings in natural order, so that shop-2 sorts before shop-10. */
export const { compare } = new Intl.Collator('en', { numeric: true })

export function isWithdrawn({ withdrawnFrom = [] }: MemberStatus): boolean {
  return withdrawnFrom.length > 0
}

export function isLeaving({ leavingFrom = [] }: MemberStatus): boolean {
  return leavingFrom.length > 0
}

export function isLive({ state }: MemberStatus): boolean {
  return state === 'alive' || state === 'suspect'
}
