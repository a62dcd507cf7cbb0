import type { Facts, SharedStateStore } from '../../state/index.js'
import { TransmitQueue } from './transmit-queue.js'

/** The maximum encoding overhead for one member's updates and for each entry, in bytes. */
const FACTS_BYTES = 30
const FACT_BYTES = 24
/** A packet is considered full once the updates of this many members have failed to fit into it. */
const MAX_MISFITS = 4

/**
 * Queues the shared state updates that still have to be gossiped, grouped by the member that owns
 * the state. Only a few members' updates are examined for each packet, because after startup the
 * queue can hold 64 KiB for each of a thousand members.
 */
export class StateGossipQueue {
  private readonly states: SharedStateStore
  private readonly owners = new TransmitQueue<string>()
  /**
   * Maps each member in the queue to a state version. Updates that are newer than this version
   * still have to be gossiped.
   */
  private readonly since = new Map<string, number>()

  constructor(states: SharedStateStore) {
    this.states = states
  }

  get waiting(): boolean {
    return this.owners.size > 0
  }

  /** Queues the updates to a member's state after version `since`. */
  queue(owner: string, since: number): void {
    this.since.set(owner, Math.min(since, this.since.get(owner) ?? since))
    this.owners.add(owner)
  }

  drop(owner: string): void {
    this.owners.delete(owner)
    this.since.delete(owner)
  }

  /**
   * Selects updates for one packet, least sent first, and counts them as sent. If an update is too
   * large for the packet, only its existence is announced, and the recipients fetch the update
   * themselves.
   */
  pick(roomBytes: number, budget: number): Facts[] {
    const picked: Facts[] = []
    let room = roomBytes
    let misfits = 0
    for (const owner of this.owners.leastSentFirst()) {
      if (room <= FACTS_BYTES || misfits === MAX_MISFITS) break
      const chosen = this.fitting(owner, room)
      if (chosen === undefined) {
        misfits++
        continue
      }
      room -= bytesOf(chosen)
      picked.push(chosen)
    }
    for (const { owner } of picked) {
      if (!this.owners.recordTransmit(owner, budget)) this.since.delete(owner)
    }
    return picked
  }

  /**
   * Returns a member's updates if they fit into `room` bytes. Otherwise, returns a short notice
   * that the updates exist, or undefined if even the notice does not fit.
   */
  private fitting(owner: string, room: number): Facts | undefined {
    const since = this.since.get(owner) as number
    const facts = this.states.of(owner)?.after(since)
    const named = facts && { ...facts, since: Math.min(facts.since, facts.upto - 1), facts: [] }
    return [facts, named].find((one) => one && bytesOf(one) <= room)
  }
}

function bytesOf({ owner, facts }: Facts): number {
  const each = facts.map(({ key, value }) => Buffer.byteLength(key) + value.length + FACT_BYTES)
  return each.reduce((sum, bytes) => sum + bytes, Buffer.byteLength(owner) + FACTS_BYTES)
}
