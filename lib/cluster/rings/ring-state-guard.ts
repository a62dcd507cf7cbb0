import type { StateGuard } from '../../rings/ownership/index.js'
import type { ClusterRingOptions } from './options/ring-settings.js'
import { type PausedHosts, REQUEST_TIMEOUT_MS, isSilent } from './paused-hosts.js'
import type { RingDeps } from './slots/ring-deps.js'

/** The default `hangMs` of a ring in which a takeover loses state. */
const STATEFUL_HANG_MS = 30_000

/** The hooks that show that the application keeps state in memory. `close` belongs to live objects. */
export type StateHookKind = 'carry' | 'finalize' | 'close'

interface RingStateGuardDeps extends Pick<RingDeps, 'roster' | 'runtime'> {
  readonly name: string
  /** The options that the program has set. */
  readonly given: Pick<ClusterRingOptions, 'hangMs' | 'minorityWaitMs'>
  readonly pausedHosts: PausedHosts
  readonly canOwnSlots: boolean
}

/** Derives the rules for the takeovers of one ring from the kinds of state that the application keeps. */
export class RingStateGuard implements StateGuard {
  private readonly deps: RingStateGuardDeps
  private kinds: readonly StateHookKind[] = []
  private askedAt = -Infinity

  constructor(deps: RingStateGuardDeps) {
    this.deps = deps
  }

  /** Records a hook, and returns a function that removes it. */
  add(kind: StateHookKind): () => void {
    let isAdded = true
    this.kinds = [...this.kinds, kind]
    this.watchSuspects()
    return () => {
      if (isAdded) this.kinds = this.kinds.toSpliced(this.kinds.indexOf(kind), 1)
      isAdded = false
    }
  }

  has(kind: StateHookKind): boolean {
    return this.kinds.includes(kind)
  }

  get hasState(): boolean {
    return this.kinds.length > 0
  }

  get hasOnlyObjects(): boolean {
    return this.hasState && this.kinds.every((kind) => kind === 'close')
  }

  /** The `hangMs` of the ring while it has state. */
  get hangMs(): number {
    return this.deps.given.hangMs ?? STATEFUL_HANG_MS
  }

  /** Watches the ring's silent members. Call this when the member list has changed. */
  watchSuspects(): void {
    const { name, roster, pausedHosts, canOwnSlots } = this.deps
    if (!this.hasState || !canOwnSlots) return
    for (const member of roster.all()) {
      if (isSilent(member) && member.rings.some((part) => part.name === name))
        pausedHosts.watch(member)
    }
  }

  pausedUntil(id: string): number {
    const { name, roster, runtime, pausedHosts, canOwnSlots } = this.deps
    if (!canOwnSlots) return -Infinity
    // The member has resumed, and the ring's view is about to show that.
    if (roster.isLive(id)) return Infinity
    // A paused member may have received the slots of a leaver without having announced that yet.
    if (roster.get(id)?.state === 'left') return pausedHosts.anyPausedUntil(this.hangMs)
    // The responses arrive within the grace period of an unknown owner.
    if (roster.get(id) === undefined && runtime.now() >= this.askedAt + REQUEST_TIMEOUT_MS) {
      this.askedAt = runtime.now()
      void pausedHosts.askPeers(name)
    }
    return pausedHosts.pausedUntil(id, this.hangMs)
  }

  hasExited(id: string): boolean {
    return this.deps.pausedHosts.hasExited(id)
  }

  verifySilence(id: string): void {
    const member = this.deps.roster.get(id)
    if (member?.state === 'faulty') this.deps.pausedHosts.watchAgain(member)
  }

  get minorityWaitMs(): number {
    return this.has('close') ? (this.deps.given.minorityWaitMs ?? this.hangMs) : 0
  }
}
