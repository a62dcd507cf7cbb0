import type { MemberIndex } from '../view/member-directory.js'

/**
 * Tracks members whose idle crash detection connection has closed unexpectedly. A closed connection
 * strongly suggests a crash but does not prove it, because firewalls and proxies close connections
 * too. These members are therefore probed immediately.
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
   * Returns true if the connection was closed cleanly (FIN). This points to a process exit, because
   * a firewall would have reset the connection instead.
   */
  hasFinished(member: MemberIndex, incarnation: number): boolean {
    return this.has(member, incarnation) && this.ended.get(member)?.isFinished === true
  }

  /** Forgets the closed connection of a member that has since responded or is no longer live. */
  clear(member: MemberIndex): void {
    this.ended.delete(member)
  }
}
