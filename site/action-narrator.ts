import { nameOf, SLOTS, type PlayedCluster } from './playground-cluster.js'

/** A cut link has shown by then whom it keeps apart. */
const CUT_SHOWS_MS = 3_000
const NUMBERS = ['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight']

const slotsOf = (count: number): string => `${count} ${count === 1 ? 'slot' : 'slots'}`

/** Last action of a visitor. */
interface Deed {
  readonly kind: 'start' | 'kill' | 'leave' | 'join' | 'cut' | 'heal' | 'hang'
  readonly who: readonly number[]
  readonly atMs: number
  /** The owner of each slot before. */
  readonly before: readonly number[]
}

/** Actions of a visitor on the cluster, and what has come of the last one, in words. */
export class Visit {
  private readonly cluster: PlayedCluster
  private deed: Deed
  /** Time until each slot had an owner again; undefined: not yet. */
  private ownedAfterMs: number | undefined
  /** Whether the cluster has come to rest since. */
  private isOver = false

  constructor({ cluster }: { readonly cluster: PlayedCluster }) {
    this.cluster = cluster
    this.deed = this.begin('start')
  }

  /** Lets virtual time pass. */
  run(ms: number): void {
    const { cluster, deed } = this
    cluster.run(ms)
    if (!cluster.holders.includes(-1)) this.ownedAfterMs ??= cluster.world.now - deed.atMs
    this.isOver ||= cluster.isAtRest
  }

  kill(index: number): void {
    this.deed = this.begin('kill', index)
    this.cluster.kill(index)
  }

  leave(index: number): void {
    this.deed = this.begin('leave', index)
    this.cluster.leave(index)
  }

  join(index: number): void {
    this.deed = this.begin('join', index)
    this.cluster.join(index)
  }

  cut(one: number, other: number): void {
    this.deed = this.begin('cut', one, other)
    this.cluster.cut(one, other)
  }

  heal(): void {
    this.deed = this.begin('heal')
    this.cluster.heal()
  }

  /** Has a member stand still. */
  hang(index: number, ms: number): void {
    this.deed = this.begin('hang', index)
    this.cluster.world.stall(index, ms)
  }

  /** How many more slots a member has than before the last action. */
  gainOf(index: number): number {
    if (this.deed.kind === 'start') return 0
    const had = this.deed.before.filter((holder) => holder === index).length
    return this.cluster.countOf(index) - had
  }

  /** Which way a request for a key goes, and why. */
  tellWay(asked: number, key: string): string {
    const { slot, owner, relay } = this.cluster.wayOf(asked, key)
    const name = nameOf(asked)
    if (slot < 0) return `${name} is not in the ring.`
    const place = `It is in slot ${slot}`
    if (owner === undefined)
      return `${place}, whose owner ${name} does not reach: the request waits.`
    if (owner === asked) return `${place}, which ${name} owns itself: it answers at once.`
    const to = nameOf(owner)
    return relay === undefined
      ? `${place}, which ${to} owns: ${name} sends the request to ${to}.`
      : `${place}, which ${to} owns: ${name} has no link to ${to}, so ${nameOf(relay)} passes the request on.`
  }

  /** What the last action was, and what has come of it. Changes only with that. */
  get story(): string {
    const { isOver, deed } = this
    const [name, other] = deed.who.map(nameOf)
    const isEnd = deed.kind === 'kill' || deed.kind === 'leave'
    if (isEnd && !deed.before.includes(deed.who[0])) return `${name} has ended. It had no slots.`
    switch (deed.kind) {
      case 'start':
        return isOver ? `Each of the ${SLOTS} slots has one owner.` : 'The members find each other.'
      case 'kill':
        return this.killed(name)
      case 'leave':
        if (this.others.length === 0) return `${name} has left: no member is left.`
        return isOver
          ? `${name} has left: its ${this.had} moved to ${this.heirs}, each once its work had ended.`
          : `${name} leaves: its ${this.had} move to the others, each once its work has ended.`
      case 'join':
        return this.joined(name)
      case 'cut':
        return `The link ${name} – ${other} is cut. ${this.apart}`
      case 'heal':
        return isOver
          ? 'All links work again, and each slot has one owner.'
          : 'All links work again: within seconds the members agree.'
      case 'hang':
        return isOver
          ? `${name} stood still, runs again, and has its ${this.had} back.`
          : this.stalled(name)
    }
  }

  private begin(kind: Deed['kind'], ...who: readonly number[]): Deed {
    const { holders, world } = this.cluster
    this.ownedAfterMs = undefined
    this.isOver = false
    return { kind, who, atMs: world.now, before: [...holders] }
  }

  private killed(name: string): string {
    const { ownedAfterMs, had } = this
    if (this.others.length === 0) return `${name} was killed: no member is left.`
    if (ownedAfterMs === undefined) {
      return `${name} was killed: its ${had} have no owner until the others notice.`
    }
    const seconds = (ownedAfterMs / 1_000).toFixed(1)
    return `${name} was killed: within ${seconds} s its ${had} moved to ${this.heirs}.`
  }

  private joined(name: string): string {
    const { cluster, deed, isOver } = this
    if (!isOver) return `${name} joins: slots move to it, each once its work has ended.`
    const [index] = deed.who
    if (this.others.length === 0) return `${name} has joined, and owns all ${SLOTS} slots.`
    const moved = cluster.holders.filter((holder, slot) => holder !== deed.before[slot]).length
    const got = cluster.countOf(index)
    const stayed =
      moved === got ? `the other ${SLOTS - got} stayed` : `${moved - got} others moved, too`
    return `${name} has joined: ${slotsOf(got)} moved to it, ${stayed}.`
  }

  /** What a cut link does. */
  private get apart(): string {
    const { cluster, deed } = this
    const { world, twice } = cluster
    const running = world.running()
    if (twice > 0)
      return `Some members are cut off from each other: ${slotsOf(twice)} have two owners.`
    if (running.some((one) => running.some((other) => !cluster.sees(one, other)))) {
      return 'Some members are cut off from each other.'
    }
    return world.now < deed.atMs + CUT_SHOWS_MS
      ? 'Now the others pass on what the two have to say.'
      : 'All stay members, since others pass on what the two have to say.'
  }

  private stalled(name: string): string {
    const { cluster, deed, had } = this
    if (!cluster.isStalled(deed.who[0])) return `${name} runs again, and gets its ${had} back.`
    return cluster.holders.includes(-1)
      ? `${name} stands still: nobody does the work of its ${had} until the others notice.`
      : `${name} stands still: the others have its ${had}.`
  }

  /** The slots that the member had before. */
  private get had(): string {
    const { before, who } = this.deed
    return slotsOf(before.filter((holder) => holder === who[0]).length)
  }

  /** The members that have these slots now. */
  private get heirs(): string {
    const { before, who } = this.deed
    const now = before.flatMap((holder, slot) =>
      holder === who[0] ? [this.cluster.holders[slot]] : [],
    )
    const { size } = new Set(now)
    if (size === this.others.length) return `the other ${NUMBERS[size]}`
    return size === 1 ? 'one other' : `${NUMBERS[size]} others`
  }

  /** The members that stay, without the one that the last action concerns. */
  private get others(): number[] {
    const { cluster, deed } = this
    return cluster.members.filter((index) => index !== deed.who[0])
  }
}
