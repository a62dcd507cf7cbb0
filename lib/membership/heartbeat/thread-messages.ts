// The messages that the main thread and the heartbeat thread exchange.

/** A datagram passed between the threads, together with the address of the remote peer. */
export type ThreadDatagram = readonly [bytes: Uint8Array, ip: string, port: number]

/** The `workerData` with which the heartbeat thread is started. */
export interface ThreadOptions {
  readonly ip: string
  readonly port: number
  readonly hangMs: number
  /** Shared counter of the received datagrams that the main thread has processed. */
  readonly processedCount: Int32Array
}

/** The information that the heartbeat thread needs in order to respond on the member's behalf. */
export interface MemberIdentity {
  readonly id: string
  readonly label: number
  /**
   * `cluster` is the name of the cluster. `keys` lists the encryption keys, active key first, and
   * is empty if traffic is not encrypted.
   */
  readonly cluster: string
  readonly keys: readonly Uint8Array[]
  /** Whether the member also communicates in plaintext with members that have no keys. */
  readonly isMixed?: boolean
}

/**
 * A membership update that the heartbeat thread may announce once the main thread has been blocked
 * for `afterMs`.
 */
export interface BlockedStage {
  readonly afterMs: number
  /**
   * Pre-encoded copies of the membership update, in ascending order of incarnation. Several copies
   * are needed because each refutation of a suspicion requires a higher incarnation.
   */
  readonly records: readonly {
    readonly incarnation: number
    /** The encoded update, ready to be appended to a packet. */
    readonly update: Uint8Array
  }[]
}

/** A message from the main thread to the heartbeat thread. */
export type ThreadCommand =
  | { readonly send: readonly ThreadDatagram[] }
  | { readonly member: MemberIdentity }
  | { readonly stages: readonly BlockedStage[] }

/**
 * A message from the heartbeat thread to the main thread. `announced` is the incarnation of an update
 * that the thread has announced, and `failed` is the number of datagrams that the OS failed to
 * send.
 */
export type ThreadReport =
  | { readonly received: readonly ThreadDatagram[] }
  | { readonly failed: number }
  | { readonly announced: number }
  | { readonly bound: true }
  | { readonly refused: string }
