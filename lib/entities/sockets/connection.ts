/** The WebSocket close codes that gyre uses, also for watchers. */
export const CLOSE_CODE = {
  normal: 1000,
  /** The client is too slow, or has vanished. */
  abnormal: 1006,
  tooLarge: 1009,
  /** A handler has thrown. */
  internalError: 1011,
  /** The client must reconnect. */
  restart: 1012,
  incompleteReplay: 1013,
  /** The client must reconnect, and a handoff has dropped its last messages. */
  messagesLost: 3012,
} as const

export const DEFAULT_BUFFERED_BYTES: number = 4 * 2 ** 20

/** An open connection. Its methods take effect immediately, and never throw. */
export interface Connection {
  readonly id: string
  readonly data: unknown
  /** Whether the connection only records the broadcasts for a unit test, so that methods do not see it. */
  readonly isObserver?: boolean
  /** Whether the client receives the error of `onConnect`, as a caller would. */
  readonly receivesError?: boolean
  /** Without a pacer, a replay is written like any other messages. */
  readonly pacer?: ReplayPacer
  write(bytes: Uint8Array, isBinary: boolean): void
  close(code: number, reason: string): void
  /** Drops the client's messages from now on, because a close is waiting behind a replay. */
  ignoreMessages?(): void
}

/** Sends a replay no faster than the client reads it, so that the replay needs no buffer. */
export interface ReplayPacer {
  /** The limit on the messages that wait behind a replay. */
  readonly maxBufferedBytes: number
  /** Returns false if the next page must wait until `resume` is called. */
  hasRoom(resume: () => void): boolean
  writePage(page: readonly (string | Uint8Array)[]): void
}

export interface SocketEvent {
  readonly connection: Connection
  readonly method: 'onConnect' | 'onMessage' | 'onClose'
  /** The handler's arguments after the socket. */
  readonly args: readonly unknown[]
}
