// The data that the page has about one entity.

/** The consecutive failures of one kind. Times are milliseconds since the Unix epoch. */
export interface EntityError {
  readonly kind: string
  readonly message: string
  readonly stack?: string
  readonly count: number
  readonly since: number
}

interface Message {
  readonly id: string
  readonly type: string
  readonly key: string
  readonly method: string
  readonly args: readonly string[]
  readonly sentAt?: number
}

interface Task {
  readonly name: string
  readonly status: string
  readonly args: readonly string[]
  readonly runner?: string
  readonly startedAt: number
  readonly attempt: number
  readonly retryAt?: number
}

interface DroppedMessage extends Pick<Message, 'id' | 'method' | 'args'> {
  readonly from?: string
  readonly error: string
  readonly at: number
}

interface LogEnd {
  readonly entries: readonly string[]
  readonly error?: string
}

/** A repair that the user has selected. See `EntityRepair` in `gyre/entities`. */
export interface Repair {
  readonly action: 'retry' | 'cancel' | 'replace' | 'delete' | 'resend' | 'discard'
  readonly target?: string
  /** Describes the message whose id is the target. */
  readonly call?: string
}

/** The response of `GET /entities/inspect`. See `EntityDetails` in `gyre/entities`. */
export interface Details {
  readonly type: string
  readonly key: string
  readonly owner: string
  readonly ownerVersion: number
  readonly exists: boolean
  readonly state?: unknown
  readonly encodedState?: string
  readonly stateBytes: number
  readonly version?: number
  readonly revision?: string
  readonly alarm?: { readonly at: number; readonly failures: number }
  readonly outbox: readonly Message[]
  readonly tasks?: readonly Task[]
  readonly failedTasks?: readonly {
    readonly name: string
    readonly args?: readonly string[]
    readonly error: string
    readonly expiresAt?: number
  }[]
  readonly dropped?: { readonly messages: readonly DroppedMessage[]; readonly discarded: number }
  readonly logs?: readonly {
    readonly name: string
    readonly start: number
    readonly length: number
  }[]
  readonly logEnds?: Readonly<Record<string, LogEnd>>
  readonly lastErrors: readonly EntityError[]
  readonly unreadable?: { readonly reason: string; readonly data: string }
}

export function formatTime(at: number): string {
  const date = new Date(at)
  const isToday = date.toDateString() === new Date().toDateString()
  return isToday ? date.toLocaleTimeString() : date.toLocaleString()
}

export function shorten(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length)}… (shortened)`
}

/** Returns the state as the page displays it, or undefined if there is none. */
export function stateTextOf({ encodedState, state }: Details): string | undefined {
  return encodedState ?? JSON.stringify(state, null, 2)
}
