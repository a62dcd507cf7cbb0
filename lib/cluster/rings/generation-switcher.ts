import type { GyreError } from '../../base/error.js'
import { internalError } from '../../runtime/index.js'
import type { ClusterRing } from './cluster-ring.js'
import { reportHeldBackChange } from './held-back-change.js'
import type { RingStanding } from './options/ring-gate.js'
import {
  type Announcement,
  type RingConfig,
  findEarlierConfig,
  findFallbackConfig,
  findLaterConfig,
  findObservedConfig,
  isGenerationDue,
  otherParticipants,
} from './options/rule-negotiation.js'
import type { RingDeps } from './slots/ring-deps.js'

/** The interval at which a tentative ring checks whether the search for other members has ended. */
const POLL_MS = 50

/** The part of an open ring that a change of generation reads and changes. */
export interface SwitchableRing {
  readonly ring: ClusterRing
  /** The configuration that currently applies. */
  config: RingConfig
  /** A newer configuration, which takes effect once all members of the ring have announced it. */
  next: RingConfig | undefined
  /** Defined while this member reports that it holds `next` back. */
  stopReportingHold?: (() => void) | undefined
  /** Whether this member is still stopping its work under the previous generation's options. */
  isSwitchingGeneration: boolean
  /**
   * Whether other members may still be using the previous generation's options. This member
   * acquires no slots until they have switched.
   */
  isWaiting: boolean
  /**
   * Whether the ring is not announced yet, because this member may still find members of an earlier
   * generation, as a seed does after its restart. The announcement would close their rings.
   */
  isTentative: boolean
  /**
   * Whether this member can own slots. An observer, or a member that lacks the ring's role, can
   * only look up owners and forward requests.
   */
  readonly canOwnSlots: boolean
  /** The latest decision of the gate. */
  standing: RingStanding
  /** Passes the current member list to the ring. */
  readonly refresh: () => void
}

interface GenerationSwitcherDeps extends Pick<
  RingDeps,
  'adapters' | 'founding' | 'notifier' | 'roster' | 'runtime'
> {
  /** Publishes the current entry of a ring in this member's metadata. */
  announce(name: string): void
  closeWithError(name: string, why: GyreError): void
}

/** Decides which generation of its options each ring uses, and switches a ring when that changes. */
export class GenerationSwitcher {
  private readonly deps: GenerationSwitcherDeps

  constructor(deps: GenerationSwitcherDeps) {
    this.deps = deps
  }

  /** Makes a new ring tentative if members with an earlier generation may yet be found. */
  open(opened: SwitchableRing, others: readonly Announcement[]): void {
    const { canOwnSlots, config } = opened
    opened.isTentative = canOwnSlots && config.settings.generation > 0 && this.isFirstToOpen(others)
    if (opened.isTentative) this.poll(opened)
  }

  /** Starts the switch that is due, if any. Returns whether the ring may act under its current options. */
  review(name: string, opened: SwitchableRing, others: readonly Announcement[]): boolean {
    if (opened.isTentative && !this.confirm(name, opened, others)) return false
    const change = findChange(name, opened, others)
    if (change !== undefined) void this.replace(name, opened, change)
    return change === undefined
  }

  /** Announces and reports whether this member holds back its next generation. */
  reviewHeldBackChange(name: string, opened: SwitchableRing): void {
    const { ring, config, next = config, stopReportingHold } = opened
    const isHeld = !ring.closed && isHeldBack(opened)
    if (isHeld === (stopReportingHold !== undefined)) return
    opened.stopReportingHold = void stopReportingHold?.()
    if (isHeld) {
      const slots = { current: config.settings.ring.slots, next: next.settings.ring.slots }
      opened.stopReportingHold = reportHeldBackChange(this.deps, name, slots)
      ring.once('closed', () => this.reviewHeldBackChange(name, opened))
    }
    if (!ring.closed) this.deps.announce(name)
  }

  /** Switches a ring to the options of another generation. */
  private async replace(
    name: string,
    opened: SwitchableRing,
    { config, next }: ConfigChange,
  ): Promise<void> {
    const { ring } = opened
    opened.isSwitchingGeneration = true
    const isDue = (): boolean => isGenerationDue(config, otherParticipants(this.deps.roster, name))
    try {
      await ring.replace(config.settings, config.wireName, isDue)
    } catch (error) {
      return this.deps.closeWithError(name, internalError(`ring "${name}"`, error))
    }
    if (ring.closed) return
    Object.assign(opened, {
      config,
      next,
      isSwitchingGeneration: false,
      isTentative: false,
      isWaiting: true,
    })
    this.deps.announce(name)
    this.reviewHeldBackChange(name, opened)
    opened.refresh()
  }

  /** Announces a tentative ring and returns true, unless it must wait or use an earlier generation. */
  private confirm(name: string, opened: SwitchableRing, others: readonly Announcement[]): boolean {
    if (this.isFirstToOpen(others)) return false
    let earlier: RingConfig | undefined
    try {
      earlier = findEarlierConfig(name, opened.config, others)
    } catch (error) {
      this.deps.closeWithError(name, error as GyreError)
      return false
    }
    if (earlier !== undefined) {
      void this.replace(name, opened, { config: earlier, next: opened.config })
      return false
    }
    opened.isTentative = false
    this.deps.announce(name)
    return true
  }

  private isFirstToOpen(others: readonly Announcement[]): boolean {
    return others.length === 0 && this.deps.founding.isSearching()
  }

  private poll(opened: SwitchableRing): void {
    this.deps.runtime.after(POLL_MS, () => {
      if (!opened.isTentative || opened.ring.closed) return
      if (!this.deps.founding.isSearching()) opened.refresh()
      this.poll(opened)
    })
  }
}

type ConfigChange = Pick<SwitchableRing, 'config' | 'next'>

/** Returns the generation to which a ring must switch now, if there is one. */
function findChange(
  name: string,
  opened: SwitchableRing,
  others: readonly Announcement[],
): ConfigChange | undefined {
  const { config, next, standing } = opened
  if (config.settings.isObserver) {
    const observed = findObservedConfig(name, config, others)
    return observed && { config: observed, next: undefined }
  }
  // A member on standby that sees no participants may only be partitioned from them.
  if (standing.standby && others.length === 0) return undefined
  const mayLead = !isHeldBack(opened) || others.some(({ sent }) => sent.key === next?.sent.key)
  if (next !== undefined && mayLead && isGenerationDue(next, others))
    return { config: next, next: undefined }
  const wanted = next ?? config
  const mayFollow =
    !isAnnounced(opened) ||
    others.some(({ member, sent }) => {
      return sent.generation > config.sent.generation && standing.ignored?.includes(member.id)
    })
  const later = mayFollow ? findLaterConfig(name, config, others) : undefined
  if (!isAnnounced(opened)) return later && { config: later, next: undefined }
  // The members of a later generation wait for this member, which does not close its ring for them.
  if (
    later &&
    [config, wanted].every(({ settings }) => settings.ring.slots === later.settings.ring.slots)
  ) {
    return {
      config: later,
      next: wanted.sent.generation > later.sent.generation ? wanted : undefined,
    }
  }
  const earlier = standing.standby ? findFallbackConfig(name, config, others) : undefined
  return earlier && { config: earlier, next: wanted }
}

/** Returns whether the next generation has other slots, so that the switch would discard carried state. */
export function isHeldBack({ ring, config, next }: SwitchableRing): boolean {
  const hasOtherSlots =
    next !== undefined && next.settings.ring.slots !== config.settings.ring.slots
  return hasOtherSlots && ring.hasUnsavableState
}

/** Returns whether a ring has an entry in this member's metadata. */
export function isAnnounced({ canOwnSlots, isTentative, standing }: SwitchableRing): boolean {
  return canOwnSlots && !isTentative && !(standing.standby && standing.label === undefined)
}
