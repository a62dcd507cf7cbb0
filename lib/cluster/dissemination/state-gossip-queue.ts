import type { Facts, SharedStateStore } from '../../state/index.js'
import { TransmitQueue } from './transmit-queue.js'

/** The maximum encoding overhead for one member's updates and for each entry, in bytes. */
const FACTS_BYTES = 30
const FACT_BYTES = 24
/** The number of members whose updates may fail to fit before a packet is considered full. */
const MAX_MISFITS = 4

/**
 * Queues the shared state updates that still have to be gossiped, by owner. Filling a packet
 * examines only a few of them, because after startup there can be a thousand owners with 64 KiB
 * each.
 */
export class StateGossipQueue {
  private readonly states: SharedStateStore
  private readonly owners = new TransmitQueue<string>()
  /** For each queued owner, the version after which its updates are sent. */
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
   * Selects updates for one packet, least sent first, and counts them as sent. Updates that are too
   * large for the packet are only announced, and members that lack them fetch them.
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
   * Returns a member's updates if they fit, or otherwise an announcement of them. Returns undefined
   * if neither fits.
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
