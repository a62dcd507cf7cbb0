import type { Runtime } from '../../runtime/index.js'
import type { MemberRoster } from '../members/member-roster.js'

/**
 * How long a process may still forward requests after it has left the cluster, while its server closes.
 * The value matches the default termination grace period in Kubernetes.
 */
const LEAVING_MS = 30_000

interface PlaintextPeersDeps {
  readonly runtime: Pick<Runtime, 'now'>
  readonly roster: Pick<MemberRoster, 'get' | 'isLive'>
  /** Returns the process that sends a member's requests, which the roster may not list yet. */
  readonly instanceOf: (id: string) => string | undefined
}

/**
 * Tracks the processes that may send this member's token in plaintext. Anyone can capture such a token,
 * so it must become worthless outside encrypted connections as soon as those processes have ended.
 */
export class PlaintextPeers {
  private readonly deps: PlaintextPeersDeps
  /** The processes by instance id. Until `graceEndsAt`, a process counts even if it is not live. */
  private readonly processes = new Map<string | undefined, { id: string; graceEndsAt: number }>()

  constructor(deps: PlaintextPeersDeps) {
    this.deps = deps
  }

  /** Whether any process may still send the token in plaintext. */
  get exist(): boolean {
    const { roster, runtime } = this.deps
    for (const [instance, { id, graceEndsAt }] of this.processes) {
      if (runtime.now() < graceEndsAt) return true
      if (roster.isLive(id) && roster.get(id)?.instance === instance) return true
    }
    return false
  }

  /** Records the process that has just requested the token in the name of a member. */
  add(id: string): void {
    const { instanceOf, roster, runtime } = this.deps
    this.forgetEnded()
    const listed = roster.get(id)?.instance
    const instance = instanceOf(id) ?? listed
    const graceEndsAt = instance === listed ? -Infinity : runtime.now() + LEAVING_MS
    this.processes.set(instance, { id, graceEndsAt })
  }

  /** Must be called when a member leaves gracefully. */
  noteLeave(id: string): void {
    const { roster, runtime } = this.deps
    const leaver = this.processes.get(roster.get(id)?.instance)
    if (leaver !== undefined) leaver.graceEndsAt = runtime.now() + LEAVING_MS
  }

  /** A faulty process is retained, because it does not request the token again if it returns. */
  private forgetEnded(): void {
    const { roster, runtime } = this.deps
    for (const [instance, { id, graceEndsAt }] of this.processes) {
      const member = roster.get(id)
      const hasEnded =
        member === undefined || member.instance !== instance || member.state === 'left'
      if (hasEnded && runtime.now() >= graceEndsAt) this.processes.delete(instance)
    }
  }
}
