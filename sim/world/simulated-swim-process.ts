import * as core from '../../lib/membership/core/index.js'
import type { SimulatedMachine } from './simulated-machine.js'
import type { MemberRecordCache } from './member-record-cache.js'
import { EPOCH_SECONDS, type Memory } from './world-options.js'

/**
 * The state that a process has persisted. It consists of the process's own incarnation and the
 * members that the process knew.
 */
export interface SavedState {
  readonly incarnation: number
  readonly records: readonly core.MemberRecord[]
}

/** One simulated process, with its protocol engine, its machine and its persisted state. */
export class SimulatedSwimProcess {
  engine: core.SwimNode | undefined
  /**
   * The machine on which the process runs. It stays undefined until a fault first affects the
   * machine.
   */
  machine: SimulatedMachine | undefined
  /** The number of times that the process has been started. */
  boot = 0
  endpoint: core.Endpoint
  /**
   * The state that the process persisted when it last started (`savedAtBoot`) and when it last
   * exited (`savedAtEnd`).
   */
  savedAtBoot: SavedState | undefined
  savedAtEnd: SavedState | undefined
  /**
   * Receives application messages, which in this simulation are the ring's messages. The bytes are
   * valid only during the call.
   */
  onMessage: ((from: core.MemberIndex, bytes: Uint8Array, isDetoured: boolean) => void) | undefined
  /** The disk on which the process persists its state as a ring voter. */
  disk: { losePower(): void } | undefined
  readonly index: number

  constructor(index: number, endpoint: core.Endpoint) {
    this.index = index
    this.endpoint = endpoint
  }

  get running(): core.SwimNode {
    return this.engine as core.SwimNode
  }

  /** Converts a virtual time in microseconds to the process's local time in milliseconds. */
  localMs(time: number): number {
    return this.machine === undefined ? Math.floor(time / 1_000) : this.machine.clock.ms(time)
  }

  /** Returns the process's wall clock time, in seconds since 2026-01-01. */
  wallSeconds(time: number): number {
    return EPOCH_SECONDS + Math.floor(time / 1e6) + (this.machine?.clock.wallOffsetSeconds ?? 0)
  }

  /** Records that a new instance of the process has started. */
  begin(): void {
    this.boot++
  }

  /**
   * Returns the state that the process finds on disk when it restarts, or undefined if it finds
   * none.
   */
  loadSavedState(memory: Memory): SavedState | undefined {
    const { savedAtEnd } = this
    if (memory === 'lost' || savedAtEnd === undefined) return undefined
    if (memory === 'kept') return { ...savedAtEnd, incarnation: savedAtEnd.incarnation + 1 }
    return this.savedAtBoot ?? { ...savedAtEnd, incarnation: EPOCH_SECONDS }
  }

  /**
   * Captures the process's own incarnation and the records of all members that it considers alive
   * or suspect.
   */
  save(records: MemberRecordCache): SavedState {
    const { table, self, record } = this.running
    const live: core.MemberRecord[] = []
    for (let member = 0; member < table.bound; member++) {
      if (member === self || !table.has(member) || !core.isLive(table.word(member))) continue
      live.push(records.of(this.running, member))
    }
    return { incarnation: core.incarnationOf(record.word), records: live }
  }
}
