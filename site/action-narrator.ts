import { nameOf, SLOTS, type PlaygroundCluster } from './playground-cluster.js'

/** Time after which it is clear whether cutting a link has partitioned the cluster. */
const CUT_DETECTION_MS = 3_000
const NUMBER_WORDS = ['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight']

const formatSlots = (count: number): string => `${count} ${count === 1 ? 'slot' : 'slots'}`

/** An action that the user performed in the playground. */
interface Action {
  readonly kind: 'start' | 'kill' | 'leave' | 'join' | 'cut' | 'heal' | 'pause'
  readonly members: readonly number[]
  readonly atMs: number
  /** The owner of each slot before the action. */
  readonly ownersBefore: readonly number[]
}

/**
 * Applies the user's actions to the playground's cluster, and describes the outcome of the latest
 * action in words.
 */
export class ActionNarrator {
  private readonly cluster: PlaygroundCluster
  private action: Action
  /**
   * Time from the latest action until every slot had an owner again, or undefined if some slots
   * still have no owner.
   */
  private ownedAfterMs: number | undefined
  /** Whether the cluster has converged since the latest action. */
  private hasConverged = false

  constructor(cluster: PlaygroundCluster) {
    this.cluster = cluster
    this.action = this.startAction('start')
  }

  /** Advances virtual time by `ms` milliseconds. */
  run(ms: number): void {
    const { cluster, action } = this
    cluster.run(ms)
    if (!cluster.slotOwners.includes(-1)) this.ownedAfterMs ??= cluster.world.now - action.atMs
    this.hasConverged ||= cluster.isConverged
  }

  kill(index: number): void {
    this.action = this.startAction('kill', index)
    this.cluster.kill(index)
  }

  leave(index: number): void {
    this.action = this.startAction('leave', index)
    this.cluster.leave(index)
  }

  join(index: number): void {
    this.action = this.startAction('join', index)
    this.cluster.join(index)
  }

  cut(one: number, other: number): void {
    this.action = this.startAction('cut', one, other)
    this.cluster.cut(one, other)
  }

  heal(): void {
    this.action = this.startAction('heal')
    this.cluster.heal()
  }

  /** Pauses a member's process for `ms` milliseconds. */
  pause(index: number, ms: number): void {
    this.action = this.startAction('pause', index)
    this.cluster.world.stall(index, ms)
  }

  /** Returns how many slots a member has gained since the latest action. A loss is negative. */
  slotGainOf(index: number): number {
    if (this.action.kind === 'start') return 0
    const countBefore = this.action.ownersBefore.filter((owner) => owner === index).length
    return this.cluster.slotCountOf(index) - countBefore
  }

  /** Describes the route that a request for `key` takes when it is sent to the member `entry`. */
  describeRoute(entry: number, key: string): string {
    const { slot, owner, relay } = this.cluster.routeOf(entry, key)
    const name = nameOf(entry)
    if (slot < 0) return `${name} is not in the ring.`
    const prefix = `The key is in slot ${slot}`
    if (owner === undefined)
      return `${prefix}. ${name} cannot reach the slot's owner, so the request waits.`
    if (owner === entry)
      return `${prefix}. ${name} owns that slot, so it handles the request locally.`
    const to = nameOf(owner)
    return relay === undefined
      ? `${prefix}. ${to} owns that slot, so ${name} forwards the request to ${to}.`
      : `${prefix}, which ${to} owns. ${name} has no link to ${to}, so ${nameOf(relay)} relays the request.`
  }

  /**
   * A description of the latest action and its outcome so far. The text changes only when the
   * outcome does.
   */
  get status(): string {
    const { hasConverged, action } = this
    const [name, other] = action.members.map(nameOf)
    const isStop = action.kind === 'kill' || action.kind === 'leave'
    if (isStop && !action.ownersBefore.includes(action.members[0]))
      return `${name} has stopped. It owned no slots.`
    switch (action.kind) {
      case 'start':
        return hasConverged
          ? `Each of the ${SLOTS} slots has one owner.`
          : 'The members are discovering each other.'
      case 'kill':
        return this.describeKill(name)
      case 'leave':
        if (this.otherMembers.length === 0) return `${name} has left. No members remain.`
        return hasConverged
          ? `${name} has left. Its ${this.previousSlots} moved to ${this.successors}.`
          : `${name} is leaving. It hands off its ${this.previousSlots} as the work in progress finishes.`
      case 'join':
        return this.describeJoin(name)
      case 'cut':
        return `The link between ${name} and ${other} is cut. ${this.cutOutcome}`
      case 'heal':
        return hasConverged
          ? 'All links are restored, and each slot has one owner.'
          : 'All links are restored. The members will agree on the owners within seconds.'
      case 'pause':
        return hasConverged
          ? `${name} has resumed and owns its ${this.previousSlots} again.`
          : this.describePause(name)
    }
  }

  private startAction(kind: Action['kind'], ...members: readonly number[]): Action {
    const { slotOwners, world } = this.cluster
    this.ownedAfterMs = undefined
    this.hasConverged = false
    return { kind, members, atMs: world.now, ownersBefore: [...slotOwners] }
  }

  private describeKill(name: string): string {
    const { ownedAfterMs, previousSlots } = this
    if (this.otherMembers.length === 0) return `${name} was killed. No members remain.`
    if (ownedAfterMs === undefined) {
      return `${name} was killed. No member serves its ${previousSlots} until the failure is detected.`
    }
    const seconds = (ownedAfterMs / 1_000).toFixed(1)
    return `${name} was killed. Within ${seconds} s, its ${previousSlots} moved to ${this.successors}.`
  }

  private describeJoin(name: string): string {
    const { cluster, action, hasConverged } = this
    if (!hasConverged)
      return `${name} is joining. Slots move to it as their work in progress finishes.`
    const [index] = action.members
    if (this.otherMembers.length === 0) return `${name} has joined and owns all ${SLOTS} slots.`
    const moved = cluster.slotOwners.filter(
      (owner, slot) => owner !== action.ownersBefore[slot],
    ).length
    const gained = cluster.slotCountOf(index)
    const rest =
      moved === gained
        ? `The other ${SLOTS - gained} did not move.`
        : `Another ${formatSlots(moved - gained)} also moved.`
    return `${name} has joined and taken over ${formatSlots(gained)}. ${rest}`
  }

  /** A sentence that describes how the cut links affect the cluster. */
  private get cutOutcome(): string {
    const { cluster, action } = this
    const { world, splitSlotCount } = cluster
    const running = world.running()
    if (splitSlotCount > 0)
      return `The cluster is partitioned, and there are two owners for ${formatSlots(splitSlotCount)}.`
    if (running.some((one) => running.some((other) => !cluster.seesAsLive(one, other)))) {
      return 'The cluster is partitioned.'
    }
    return world.now < action.atMs + CUT_DETECTION_MS
      ? 'Other members now relay messages between the two.'
      : 'Both stay in the cluster, because other members relay their messages.'
  }

  private describePause(name: string): string {
    const { cluster, action, previousSlots } = this
    if (!cluster.isStalled(action.members[0]))
      return `${name} has resumed and is taking back its ${previousSlots}.`
    return cluster.slotOwners.includes(-1)
      ? `${name} is paused. No member serves its ${previousSlots} until the pause is detected.`
      : `${name} is paused. The other members have taken over its ${previousSlots}.`
  }

  /**
   * The number of slots that the affected member owned before the action, as text such as "13
   * slots".
   */
  private get previousSlots(): string {
    const { ownersBefore, members } = this.action
    return formatSlots(ownersBefore.filter((owner) => owner === members[0]).length)
  }

  /**
   * A phrase such as "the other four members" for the members that took over the affected member's
   * slots.
   */
  private get successors(): string {
    const { ownersBefore, members } = this.action
    const now = ownersBefore.flatMap((owner, slot) =>
      owner === members[0] ? [this.cluster.slotOwners[slot]] : [],
    )
    const { size } = new Set(now)
    const isEveryMember = size === this.otherMembers.length
    if (size === 1) return isEveryMember ? 'the remaining member' : 'one other member'
    return isEveryMember
      ? `the other ${NUMBER_WORDS[size]} members`
      : `${NUMBER_WORDS[size]} other members`
  }

  /** The active members, excluding the member that the latest action was applied to. */
  private get otherMembers(): number[] {
    const { cluster, action } = this
    return cluster.members.filter((index) => index !== action.members[0])
  }
}
