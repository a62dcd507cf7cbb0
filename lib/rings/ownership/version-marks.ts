import type { Participant } from './ring-members.js'

/** The interval at which `VersionMarks.poll` must be called while `isActive` is true. */
export const MARK_POLL_MS = 1_000
/** The bits of one page fit into a datagram. */
const PAGE_BYTES = 512
const PAGE_SLOTS = 8 * PAGE_BYTES
/** The number of versions whose marks are retained. The marks of the lowest version are dropped first. */
const MAX_VERSIONS = 8

/** The messages are sent as datagrams, so any may be lost or duplicated. */
export type MarkMessage =
  /** Requests all marks. */
  | { readonly kind: 'markPoll' }
  /** The slots of one page that contain data of `version`, with one bit for each slot. */
  | {
      readonly kind: 'marks'
      readonly version: number
      readonly page: number
      readonly bits: Uint8Array
    }

export interface MarksHost {
  send(to: string, message: MarkMessage): void
  /** Returns 32 random bits. */
  random(): number
  /** Whether the member can own slots, according to the ring's options. */
  isEligible(member: Participant): boolean
}

export function isMarkMessage(message: { readonly kind: string }): message is MarkMessage {
  return message.kind === 'marks' || message.kind === 'markPoll'
}

/**
 * Keeps a slot away from the members whose code is too old for its data. An owner that finds data of
 * a higher version marks the slot with that version, and the placement then considers only the members
 * that run at least that version.
 *
 * A mark states a fact about the data, so marks are only ever added, and merging them needs no order.
 * They have no effect, and cause no traffic, unless the members run different versions. Like a pin, a
 * mark changes only the placement, so no guarantee of ownership depends on it.
 */
export class VersionMarks {
  /** The members that may own each restricted slot. The map is replaced whenever it changes. */
  restrictions: ReadonlyMap<number, ReadonlySet<string>> | undefined
  private readonly id: string
  private readonly slots: number
  private readonly host: MarksHost
  /** One bit for each slot, by version. */
  private readonly marks = new Map<number, Uint8Array>()
  /** The versions with marks that this member has yet to send to the others. */
  private readonly unsent = new Set<number>()
  /** The live members that take part in the ring. */
  private members: readonly Participant[] = []
  /** The other members among them. The list is empty while the marks do not apply. */
  private peers: readonly string[] = []

  constructor(id: string, slots: number, host: MarksHost) {
    this.id = id
    this.slots = slots
    this.host = host
  }

  get isActive(): boolean {
    return this.peers.length > 0
  }

  /** Handles a change of the members. Call `update` afterwards. */
  follow(members: readonly Participant[]): void {
    const wasActive = this.isActive
    this.members = members.filter(({ part, state, version, weight }) => {
      // A gateway can open the ring only to route its keys. It receives no slots, and so runs no data.
      if (version === undefined && weight === 0) return false
      return part !== 'out' && (state === 'alive' || state === 'suspect')
    })
    const versions = new Set(this.members.map(({ version }) => version))
    const applies = versions.size > 1 && !versions.has(undefined)
    this.peers = applies ? this.members.map(({ id }) => id).filter((id) => id !== this.id) : []
    if (wasActive) return
    for (const version of this.marks.keys()) this.unsent.add(version)
    this.poll()
  }

  /** Records that a slot contains data of a version. Returns whether `update` must be called. */
  mark(slot: number, version: number): boolean {
    const isNew = this.merge(version, slot >> 3, [1 << (slot & 7)])
    if (isNew) this.unsent.add(version)
    return isNew && this.isActive
  }

  /** Returns the version of each member that announces one, or an empty map if all are equal. */
  differingVersions(): Map<string, number> {
    const versions = new Map<string, number>()
    for (const { id, version } of this.members) if (version !== undefined) versions.set(id, version)
    return new Set(versions.values()).size > 1 ? versions : new Map()
  }

  /** Returns why a slot with data of a version cannot move, or undefined if it can. */
  obstacleTo(version: number): string | undefined {
    const able = this.members.filter((member) => (member.version ?? 0) >= version)
    const silent = this.members.find((member) => member.version === undefined)
    if (silent) {
      const other = 'has opened the ring with a positive weight but without the type'
      return `member "${silent.id}" runs a release of gyre that announces no version, or ${other}`
    }
    if (able.length === 0) return `no available host runs version ${version}`
    if (able.some((member) => this.takesSlots(member))) return undefined
    return `each host with version ${version} is leaving, is suspect or has weight 0`
  }

  /** Handles a message from another member. If the result is `changed`, `update` must be called. */
  receive(from: string, message: MarkMessage): 'invalid' | 'changed' | 'unchanged' {
    if (message.kind === 'markPoll') {
      for (const version of this.marks.keys()) this.send([from], version)
      return 'unchanged'
    }
    const { version, page, bits } = message
    const bytes = Math.min(PAGE_BYTES, Math.ceil(this.slots / 8) - page * PAGE_BYTES)
    if (bits.length !== bytes) return 'invalid'
    return this.merge(version, page * PAGE_BYTES, bits) && this.isActive ? 'changed' : 'unchanged'
  }

  /** Fetches the marks of one member, which repairs losses and informs the members that own no slots. */
  poll(): void {
    const { peers, host } = this
    if (this.isActive) host.send(peers[(host.random() >>> 0) % peers.length], { kind: 'markPoll' })
  }

  /** Publishes this member's new marks, and recomputes `restrictions`. */
  update(): void {
    const takers = this.isActive ? this.members.filter((member) => this.takesSlots(member)) : []
    const restrictions = new Map<number, ReadonlySet<string>>()
    // A higher version overwrites a lower one, unless no member can run it.
    for (const [version, bits] of [...this.marks].sort(([one], [other]) => one - other)) {
      if (this.unsent.has(version)) this.send(this.peers, version)
      const able = takers.filter((member) => (member.version as number) >= version)
      if (able.length === 0 || able.length === takers.length) continue
      const ids = new Set(able.map(({ id }) => id))
      for (let slot = 0; slot < this.slots; slot++)
        if (bits[slot >> 3] & (1 << (slot & 7))) restrictions.set(slot, ids)
    }
    this.unsent.clear()
    this.restrictions = restrictions.size > 0 ? restrictions : undefined
  }

  private takesSlots(member: Participant): boolean {
    return this.host.isEligible(member) && member.weight !== 0
  }

  /** Returns whether any of the bits is new. */
  private merge(version: number, offset: number, bits: ArrayLike<number>): boolean {
    const { marks } = this
    const known = marks.get(version) ?? new Uint8Array(Math.ceil(this.slots / 8))
    let isNew = false
    for (let at = 0; at < bits.length; at++) {
      isNew ||= (bits[at] & ~known[offset + at]) !== 0
      known[offset + at] |= bits[at]
    }
    if (isNew) marks.set(version, known)
    if (marks.size > MAX_VERSIONS) marks.delete(Math.min(...marks.keys()))
    return isNew && marks.has(version)
  }

  private send(receivers: readonly string[], version: number): void {
    const all = this.marks.get(version) as Uint8Array
    for (let page = 0; page * PAGE_SLOTS < this.slots; page++) {
      const bits = all.slice(page * PAGE_BYTES, (page + 1) * PAGE_BYTES)
      if (bits.every((byte) => byte === 0)) continue
      for (const to of receivers) this.host.send(to, { kind: 'marks', version, page, bits })
    }
  }
}
