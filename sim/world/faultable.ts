import type { Network } from '../network/network.js'
import type { StoreTrouble } from './store-trouble.js'
import type { Memory } from './world-options.js'

/** What faults act on: the engines of `gyre sim`, or the processes of a user's simulation. */
export interface Faultable {
  readonly nodes: number
  /** Virtual milliseconds since the start. */
  readonly now: number
  readonly network: Network
  readonly store: StoreTrouble
  at(nowMs: number, action: () => void): void
  up(index: number): boolean
  /** Running members that a node can join over. */
  peersOf(index: number): readonly number[]
  /** The nodes on the same host, this one included. */
  neighboursOf(index: number): readonly number[]
  /** The host is gone, with its process. */
  crash(index: number): void
  /** As `crash`, and what was not synced is gone from its disk. */
  cutPower(index: number): void
  /** The process ends; its host goes on. */
  kill(index: number): void
  /** A firewall ends a node's streams, and refuses new ones, until `admit`. */
  refuse(index: number): void
  admit(index: number): void
  /** No packet reaches a node at the address that it advertises, until `show`; it reaches all. */
  hide(index: number): void
  show(index: number): void
  boot(index: number, seed?: number, memory?: Memory): void
  leave(index: number): void
  /** Hands over all slots, then leaves. */
  withdraw(index: number): void
  stall(index: number, ms: number): void
  /** As `stall`, and its monotonic clock stands still. */
  suspend(index: number, ms: number): void
  /** As `stall`, and all of its clocks stand still. */
  freeze(index: number, ms: number): void
  slow(index: number, ms: number): void
  /** Limits a process to a share of one core. Infinity removes the limit. */
  limitCpu(index: number, share: number): void
  jitter(index: number, ms: number): void
  drift(index: number, ppm: number): void
  stepClock(index: number, seconds: number): void
}

/** What only the engines of `gyre sim` can suffer: a user's processes keep their addresses. */
export interface FaultableEngines extends Faultable {
  takeOver(index: number, from: number, seed?: number): void
  moveOn(index: number, seed?: number, memory?: Memory): void
  setMeta(index: number, meta: Uint8Array): void
  /** Has the ring's voters be replaced by these nodes. */
  elect(indexes: readonly number[]): void
}
