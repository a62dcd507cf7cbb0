import type { MemberIndex } from '../view/member-directory.js'

/**
 * Tracks members whose idle watch connection has closed unexpectedly. This strongly suggests a
 * crash, but is not proof, because firewalls and proxies close connections too. These members are
 * therefore probed immediately.
 */
export class ClosedConnectionTracker {
  /**
   * Each member's incarnation when its connection closed, and whether the connection was closed
   * cleanly (FIN).
   */
  private readonly ended = new Map<MemberIndex, { incarnation: number; isFinished: boolean }>()
  /** The members that are still waiting to be probed. */
  private readonly urgent: MemberIndex[] = []

  get waiting(): boolean {
    return this.urgent.length > 0
  }

  record(member: MemberIndex, incarnation: number, isFinished: boolean): void {
    this.ended.set(member, { incarnation, isFinished })
    if (!this.urgent.includes(member)) this.urgent.push(member)
  }

  /** Dequeues the next member to probe. Call this only if `waiting` is true. */
  next(): MemberIndex {
    return this.urgent.shift() as MemberIndex
  }

  has(member: MemberIndex, incarnation: number): boolean {
    return this.ended.get(member)?.incarnation === incarnation
  }

  /**
   * Returns true if the connection was closed cleanly (FIN). A firewall would have reset it
   * instead.
   */
  hasFinished(member: MemberIndex, incarnation: number): boolean {
    return this.has(member, incarnation) && this.ended.get(member)?.isFinished === true
  }

  /** Forgets the closed connection of a member that has since responded or is no longer live. */
  clear(member: MemberIndex): void {
    this.ended.delete(member)
  }
}
