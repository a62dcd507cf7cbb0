import type { Evaluate } from '../../guards.js'

/** The operations that gyre needs from the user's client, whichever library it comes from. */
export interface Client {
  /** Whether different keys can lead to different servers. */
  readonly isCluster: boolean
  readonly evaluate: Evaluate
  /** Whether the client has been closed, or has not been opened yet. */
  isClosed(): boolean
  /** Whether the client's database is known. Otherwise, a duplicate could use another database. */
  canDuplicate(): boolean
  /** Connects a client with the same options and the same database. */
  duplicate(): Duplicate
}

export interface Duplicate {
  /** Resolves once `evaluate` may be called. */
  readonly ready: Promise<unknown>
  readonly evaluate: Evaluate
  /** Sends a command without keys to each primary, and resolves with the replies. */
  askPrimaries(words: [string, ...string[]]): Promise<unknown[]>
  /** Closes the connections without waiting for responses. It can throw or reject. */
  destroy(): unknown
}

/** Listens for the errors of a client. The client reconnects by itself, but an error without a listener ends the process. */
export const ignore = (): void => {}
