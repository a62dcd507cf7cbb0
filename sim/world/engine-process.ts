import * as core from '../../lib/core/index.js'
import type { SimulatedMachine } from './simulated-machine.js'
import type { MemberRecordCache } from './member-record-cache.js'
import { EPOCH_SECONDS, type Memory } from './world-options.js'

/** What a process has saved on disk: its own incarnation, and the members that it knew. */
export interface SavedState {
  readonly incarnation: number
  readonly records: readonly core.MemberRecord[]
}

/** One simulated process: its engine, the machine that it runs on, and what it has saved on disk. */
export class EngineProcess {
  engine: core.SwimNode | undefined
  /** The machine that it runs on, made when a fault first concerns it; undefined: none has. */
  machine: SimulatedMachine | undefined
  /** How often it has been started. */
  boot = 0
  endpoint: core.Endpoint
  /** What it had saved when it was last started, and when it last ended. */
  savedAtBoot: SavedState | undefined
  savedAtEnd: SavedState | undefined
  /** Receives the users' messages, here those of the ring. The bytes are valid only during the call. */
  onMessage: ((from: core.MemberIndex, bytes: Uint8Array, isDetoured: boolean) => void) | undefined
  /** Disk of what runs beside its engine, here that of a voter. */
  disk: { losePower(): void } | undefined
  readonly index: number

  constructor(index: number, endpoint: core.Endpoint) {
    this.index = index
    this.endpoint = endpoint
  }

  get running(): core.SwimNode {
    return this.engine as core.SwimNode
  }

  /** Its own clock at a virtual time, in milliseconds. */
  localMs(time: number): number {
    return this.machine === undefined ? Math.floor(time / 1_000) : this.machine.clock.ms(time)
  }

  /** Its wall clock, in seconds since 2026-01-01. */
  wallSeconds(time: number): number {
    return EPOCH_SECONDS + Math.floor(time / 1e6) + (this.machine?.clock.wallOffsetSeconds ?? 0)
  }

  /** Another life begins. */
  begin(): void {
    this.boot++
  }

  /** What it finds on disk when it starts again; undefined: nothing. */
  loadSavedState(memory: Memory): SavedState | undefined {
    const { savedAtEnd: end } = this
    if (memory === 'lost' || end === undefined) return undefined
    if (memory === 'kept') return { ...end, incarnation: end.incarnation + 1 }
    return this.savedAtBoot ?? { ...end, incarnation: EPOCH_SECONDS }
  }

  /** Its own incarnation, and the records of the members that it holds alive or suspect. */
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
