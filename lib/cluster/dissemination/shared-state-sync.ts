import * as codec from '../../wire/index.js'
import { CoalescingTimer, type Runtime } from '../../runtime/index.js'
import type { Facts, SharedStateStore } from '../../state/index.js'
import type { Roster } from '../members/member-roster.js'
import type { Messenger } from '../messages/messenger.js'

/** Mean interval of comparing our hash over all states with a random member's. */
const STATE_HASH_MS = 10_000
/** Mean interval of that while states change: gossip may just have missed one. */
const BUSY_HASH_MS = 2_000
/** Pause between two pages of state. */
const PAGE_MS = 100
const PAGE_BYTES = 65_536
/** The topic of the calls. */
const STATE = 'state'
const NO_BYTES = new Uint8Array(0)

interface CatchUpParts {
  readonly runtime: Runtime
  readonly roster: Roster
  readonly messenger: Messenger
  readonly states: SharedStateStore
  /** Takes in facts. Returns whether they were new. */
  readonly learn: (facts: Facts, from: string, passOn: boolean) => boolean
}

/**
 * Finds out which states of others gossip has missed, by comparing hashes with random members, and fetches
 * them page by page.
 */
export class StateSync {
  private readonly parts: CatchUpParts
  /** Members whose state we do not have in full, each with the member that told us so. */
  private readonly gaps = new Map<string, string>()
  /** When another member's state has changed here for the last time. */
  private changedAt = -Infinity
  /** Whether our hash over all states differed at the last comparison. */
  private different = false
  private readonly jobs: Readonly<Record<'page' | 'hash' | 'fetch', CoalescingTimer>>
  /** The member from which the next page is to be fetched; undefined: none. */
  private fetchFrom: string | undefined
  /** Whether a page is on its way. */
  private filling = false

  constructor(parts: CatchUpParts) {
    this.parts = parts
    const { runtime, messenger } = parts
    this.jobs = {
      page: new CoalescingTimer(runtime, () => this.fillGap()),
      hash: new CoalescingTimer(runtime, () => this.tellHash()),
      fetch: new CoalescingTimer(runtime, () => this.fetchNext()),
    }
    messenger.handlers.addInternal(STATE, (page) => this.answerState(page))
  }

  start(): void {
    this.jobs.hash.schedule(BUSY_HASH_MS)
    // The comparison of hashes would bring the states of others too, but a joiner should not have to
    // wait for it.
    for (const to of this.parts.roster.sample(1)) this.fetchFirst(to)
  }

  stop(): void {
    for (const job of Object.values(this.jobs)) job.stop()
  }

  /** Another member's state has changed here. */
  changed(): void {
    this.changedAt = this.parts.runtime.now()
  }

  /** A member has told us of a state that we do not have in full. */
  lacks(owner: string, from: string): void {
    this.gaps.set(owner, from)
    this.wake()
  }

  /** A member has been forgotten. */
  forget(id: string): void {
    this.gaps.delete(id)
  }

  private wake(): void {
    if (this.gaps.size > 0 && !this.filling) this.jobs.page.schedule(PAGE_MS)
  }

  private answerState(page: Uint8Array): Uint8Array {
    const { facts: digest, all } = codec.decodeFactsPage(page)
    // Not the states of dead members: a joiner does not know these members, would drop the states,
    // and ask again and again.
    const others = (owner: string): boolean => all && this.parts.roster.isLive(owner)
    const facts = this.parts.states.missing(digest, others, PAGE_BYTES)
    return codec.encodeFactsPage({ facts, all })
  }

  /** Fetches a page of state that we lack, from the member that told us of it. */
  private async fillGap(): Promise<void> {
    // There may be no gap any more: its member may have been forgotten meanwhile.
    const [[, to] = ['', '']] = this.gaps
    this.filling = true
    const asked = [...this.gaps].filter(([, from]) => from === to).map(([of]) => of)
    const digest = asked.map((of) => this.parts.states.known(of))
    await this.page(to, digest, false)
    const filled = digest.filter((before) => {
      const { run, upto } = this.parts.states.known(before.owner)
      return run !== before.run || upto !== before.upto
    })
    // Without anything new, that member has no more or is gone; gossip or a hash will name another.
    for (const { owner } of filled.length > 0 ? filled : digest) this.gaps.delete(owner)
    this.filling = false
    this.wake()
  }

  /** Fetches one page. Returns whether it held anything new. */
  private async page(to: string, facts: readonly Facts[], all: boolean): Promise<boolean> {
    const { messenger } = this.parts
    const asked = messenger.callInternal(to, STATE, codec.encodeFactsPage({ facts, all }))
    const page = codec.decodeFactsPage(await asked.catch(() => NO_BYTES))
    if (page.facts.length > 0) messenger.counters.statePages++
    // With `all` we fetch what most other members have already: that is not passed on.
    return page.facts.filter((one) => this.parts.learn(one, to, !all)).length > 0
  }

  private tellHash(): void {
    if (!this.parts.states.empty) {
      const [stateLow, stateHigh] = this.hash()
      const { messenger, roster } = this.parts
      for (const to of roster.sample(1)) {
        messenger.post(to, codec.encodeUserPacket({ stateLow, stateHigh }))
      }
    }
    const part = 0.5 + (this.parts.runtime.random() >>> 0) / 2 ** 32
    const isBusy = this.parts.runtime.now() - this.changedAt < STATE_HASH_MS
    this.jobs.hash.schedule((isBusy ? BUSY_HASH_MS : STATE_HASH_MS) * part)
  }

  private hash(): [low: number, high: number] {
    const owners = this.parts.roster.live().map(({ id }) => id)
    return [this.parts.states.hash(owners, 1), this.parts.states.hash(owners, 2)]
  }

  /**
   * Compares another member's hash over all states with ours. One difference may be a change that is
   * still spreading; after two in a row we fetch the member's states.
   */
  compare(from: string, low: number, high: number): void {
    const [ownLow, ownHigh] = this.hash()
    const different = low !== ownLow || high !== ownHigh
    if (different && this.different) this.fetchFirst(from)
    this.different = different
  }

  private fetchFirst(from: string): void {
    this.fetchFrom ??= from
    this.jobs.fetch.schedule(0)
  }

  private async fetchNext(): Promise<void> {
    const from = this.fetchFrom as string
    this.fetchFrom = undefined
    await this.fetch(from)
  }

  /** Fetches everything that a member has and we lack, page by page. */
  private async fetch(from: string): Promise<void> {
    if (await this.page(from, this.parts.states.digest(), true)) {
      this.fetchFrom ??= from
      this.jobs.fetch.schedule(PAGE_MS)
    }
    this.wake()
  }
}

/** The most bytes that encoding adds to a member's changes, and to each of them. */
const FACTS_BYTES = 30
const FACT_BYTES = 24
/** How many members are passed over whose changes do not fit into a packet, not even announced. */
const MISFITS_MAX = 4

interface StateRumour {
  /** Changes after this version are sent. */
  since: number
  sends: number
}

/**
 * Members whose changes of state are still to be sent, and how often they have been. A packet takes a
 * few of them, however many wait: after a start there can be a thousand, with 64 KiB each.
 */
export class StateRumours {
  private readonly states: SharedStateStore
  private readonly rumours = new Map<string, StateRumour>()
  /** Members by how often their changes have been sent; of those, the longest waiting first. */
  private readonly told: Set<string>[] = []

  constructor({ states }: { readonly states: SharedStateStore }) {
    this.states = states
  }

  get waiting(): boolean {
    return this.rumours.size > 0
  }

  /** Queues the changes of a member's state after version `since`. */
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
   * Picks changes for one packet, the least sent first, and counts them as sent. Changes too long for
   * the packet are only announced: members that lack them ask for them.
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

  /** A member's changes, or only their announcement if they are too long; undefined: neither fits. */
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
