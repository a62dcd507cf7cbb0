import type { MemberIndex } from '../view/directory.js'

/**
 * The members whose watched stream has ended without a goodbye. That is the strongest sign that a
 * process is gone, but no proof, since middleboxes end streams too. So the member is probed at
 * once.
 */
export class ClosedWatches {
  /** The incarnations of these members, and whether their system has ended the stream in order. */
  private readonly ended = new Map<MemberIndex, { incarnation: number; isFinished: boolean }>()
  /** Members still to be probed for it. */
  private readonly urgent: MemberIndex[] = []

  get waiting(): boolean {
    return this.urgent.length > 0
  }

  record(member: MemberIndex, incarnation: number, isFinished: boolean): void {
    this.ended.set(member, { incarnation, isFinished })
    if (!this.urgent.includes(member)) this.urgent.push(member)
  }

  /** Takes the next member to be probed. There must be one: see `waiting`. */
  next(): MemberIndex {
    return this.urgent.shift() as MemberIndex
  }

  has(member: MemberIndex, incarnation: number): boolean {
    return this.ended.get(member)?.incarnation === incarnation
  }

  /** Whether the stream was ended in order, which no firewall does. */
  hasFinished(member: MemberIndex, incarnation: number): boolean {
    return this.has(member, incarnation) && this.ended.get(member)?.isFinished === true
  }

  /** Forgets the ended stream of a member that has answered, or is no longer live. */
  clear(member: MemberIndex): void {
    this.ended.delete(member)
  }
}
