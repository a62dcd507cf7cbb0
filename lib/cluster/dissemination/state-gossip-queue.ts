import type { Facts, SharedStateStore } from '../../state/index.js'

/** The maximum encoding overhead for one member's updates and for each entry, in bytes. */
const FACTS_BYTES = 30
const FACT_BYTES = 24
/** The number of members whose updates may fail to fit before a packet is considered full. */
const MISFITS_MAX = 4
interface StateRumour {
  /** Updates after this version are sent. */
  since: number
  sends: number
}

/**
 * Queues the shared state updates that still have to be gossiped, by owner. Filling a packet
 * examines only a few of them, because after startup there can be a thousand owners with 64 KiB
 * each.
 */
export class StateRumours {
  private readonly states: SharedStateStore
  private readonly rumours = new Map<string, StateRumour>()
  /** Members by how often their changes have been sent; of those, the longest waiting first. */
  private readonly told: Set<string>[] = []

  constructor(states: SharedStateStore) {
    this.states = states
  }

  get waiting(): boolean {
    return this.rumours.size > 0
  }

  /** Queues the updates to a member's state after version `since`. */
  queue(owner: string, since: number): void {
    const known = this.rumours.get(owner)
    this.drop(owner)
    this.enter(owner, { since: Math.min(since, known?.since ?? since), sends: 0 })
  }

  drop(owner: string): void {
    const rumour = this.rumours.get(owner)
    if (rumour === undefined) return
    this.told[rumour.sends].delete(owner)
    this.rumours.delete(owner)
  }

  /**
   * Selects updates for one packet, least sent first, and counts them as sent. Updates that are too
   * large for the packet are only announced, and members that lack them fetch them.
   */
  pick(roomBytes: number, budget: number): Facts[] {
    const picked: Facts[] = []
    let room = roomBytes
    let misfits = 0
    for (const owner of this.inTurn()) {
      if (room <= FACTS_BYTES || misfits === MISFITS_MAX) break
      const chosen = this.fitting(owner, room)
      if (chosen === undefined) {
        misfits++
        continue
      }
      room -= bytesOf(chosen)
      picked.push(chosen)
    }
    for (const { owner } of picked) this.count(owner, budget)
    return picked
  }

  private *inTurn(): IterableIterator<string> {
    for (const owners of this.told) yield* owners
  }

  /**
   * Returns a member's updates if they fit, or otherwise an announcement of them. Returns undefined
   * if neither fits.
   */
  private fitting(owner: string, room: number): Facts | undefined {
    const { since } = this.rumours.get(owner) as StateRumour
    const facts = this.states.of(owner)?.after(since)
    const named = facts && { ...facts, since: Math.min(facts.since, facts.upto - 1), facts: [] }
    return [facts, named].find((one) => one && bytesOf(one) <= room)
  }

  private count(owner: string, budget: number): void {
    const { since, sends } = this.rumours.get(owner) as StateRumour
    this.drop(owner)
    if (sends + 1 < budget) this.enter(owner, { since, sends: sends + 1 })
  }

  private enter(owner: string, rumour: StateRumour): void {
    while (this.told.length <= rumour.sends) this.told.push(new Set())
    this.told[rumour.sends].add(owner)
    this.rumours.set(owner, rumour)
  }
}

function bytesOf({ owner, facts }: Facts): number {
  const each = facts.map(({ key, value }) => Buffer.byteLength(key) + value.length + FACT_BYTES)
  return each.reduce((sum, bytes) => sum + bytes, Buffer.byteLength(owner) + FACTS_BYTES)
}
