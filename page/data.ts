// What the page asks its member for: see lib/cluster/diagnostics/status.ts.

export interface MemberStatus {
  readonly id: string
  readonly endpoint: string
  readonly state: 'alive' | 'suspect' | 'faulty' | 'left'
  readonly sinceMs: number
  readonly degraded: boolean
  readonly weight: number
  readonly zone?: string
  readonly rttMs?: number
  readonly accusers: readonly string[]
}

export interface RingStatus {
  readonly name: string
  readonly mode: string
  readonly slots: number
  readonly settled: boolean
  readonly voters: readonly string[]
  readonly shares: readonly { readonly id: string; readonly owned: number }[]
}

/** What is wrong, as the member judges it: the page judges nothing. */
export interface Trouble {
  readonly code: string
  readonly urgent: boolean
  readonly message?: string
  /** The same text as `message`. Members that run an older release send only this field. */
  readonly sentence: string
  readonly sinceMs: number
  readonly effect: string
  readonly help: string
  readonly members: readonly string[]
  readonly ring?: string
}

export interface Status {
  readonly cluster: string
  readonly id: string
  readonly phase: string
  readonly members: readonly MemberStatus[]
  readonly rings: readonly RingStatus[]
  readonly troubles: readonly Trouble[]
  /** Whether a process without a key can join over the network. */
  readonly open?: boolean
}

/** What some members see alike: the state of each member by its id. */
export interface View {
  readonly observers: readonly string[]
  readonly states?: Readonly<Record<string, string>>
}

export interface AgreementReport {
  readonly views: readonly View[]
  readonly silent: readonly string[]
}

/** Pages of other members, by id. */
export type Pages = Readonly<Record<string, string>>

/** Time limit of each question: a member that hangs must not look well. */
export const REQUEST_TIMEOUT_MS = 3_000

/** Reads a path of the member that serves the page. */
export async function read<T>(path: string): Promise<T> {
  const answer = await fetch(path, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) })
  if (!answer.ok) throw new Error(await answer.text())
  return (await answer.json()) as T
}

/** A span of time, short. */
export function formatDuration(ms: number): string {
  const seconds = Math.floor(ms / 1_000)
  if (seconds < 60) return `${seconds} s`
  if (seconds < 3_600) return `${Math.floor(seconds / 60)} min`
  if (seconds < 172_800) return `${Math.floor(seconds / 3_600)} h`
  return `${Math.floor(seconds / 86_400)} d`
}

/** Sorts as people count: shop-2 before shop-10. */
export const { compare } = new Intl.Collator('en', { numeric: true })

export function messageOf({ message, sentence }: Trouble): string {
  return message ?? sentence
}

export function isLive({ state }: MemberStatus): boolean {
  return state === 'alive' || state === 'suspect'
}
