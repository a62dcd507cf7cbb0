// What the main thread and its deputy tell each other.

/** A datagram on its way between the two: its bytes, and the other side's address. */
export type ThreadDatagram = readonly [bytes: Uint8Array, ip: string, port: number]

/** Start data of the deputy's thread. */
export interface ThreadOptions {
  readonly ip: string
  readonly port: number
  readonly hangMs: number
  /** How many of the datagrams that came the main thread has dealt with. */
  readonly taken: Int32Array
}

/** Identity of the member, so that the deputy can answer for it. */
export interface MemberIdentity {
  readonly id: string
  readonly label: number
  /** The cluster's name and keys, the one in use first; no keys: it does not encrypt. */
  readonly cluster: string
  readonly keys: readonly Uint8Array[]
  /** Whether it talks with members that have no keys, too. */
  readonly isMixed?: boolean
}

/** Records that the deputy can send for the member once that has been blocked for `afterMs`. */
export interface BlockedStage {
  readonly afterMs: number
  /** The same record under several incarnations: each accusation takes a higher one. Ascending. */
  readonly records: readonly {
    readonly incarnation: number
    /** An update of a packet. */
    readonly update: Uint8Array
  }[]
}

/** Message from the main thread. */
export type ThreadCommand =
  | { readonly send: readonly ThreadDatagram[] }
  | { readonly member: MemberIdentity }
  | { readonly stages: readonly BlockedStage[] }

/**
 * Message from the deputy. `told`: the incarnation of a record that others have got. `failed`: how many
 * datagrams the system has refused to send.
 */
export type ThreadReport =
  | { readonly came: readonly ThreadDatagram[] }
  | { readonly failed: number }
  | { readonly told: number }
  | { readonly bound: true }
  | { readonly refused: string }

/** Chooses the record that the deputy sends for its member: when that is blocked for long, or accused. */
export class SelfUpdateSelector {
  private stages: readonly BlockedStage[] = []
  /** The incarnation that was told last; 0: none. */
  announcedIncarnation = 0

  /** The first stage has the member's present traits, and is told only against accusations. */
  setStages(stages: readonly BlockedStage[]): void {
    this.stages = stages
    this.announcedIncarnation = 0
  }

  /**
   * The record to send once the member is blocked for `stillMs`, as an update of a packet; undefined: none is
   * needed. `accused`: the incarnation under which the member is accused; −1: it is not.
   */
  select(blockedMs: number, suspectedIncarnation: number): Uint8Array | undefined {
    const at = this.stages.findLastIndex(({ afterMs }) => afterMs <= blockedMs)
    if (at < 0) return undefined
    const { afterMs, records } = this.stages[at]
    if (afterMs === 0 && suspectedIncarnation < 0 && this.announcedIncarnation === 0)
      return undefined
    const least = Math.max(suspectedIncarnation + 1, this.announcedIncarnation)
    const record =
      records.find(({ incarnation }) => incarnation >= least) ?? records[records.length - 1]
    this.announcedIncarnation = record.incarnation
    return record.update
  }
}
