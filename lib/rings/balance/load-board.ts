import type { LoadFigure } from './messages.js'
import { type Capacity, sumOf } from './offer-planner.js'

/** Limits the datagrams of one round. In a larger ring, a figure needs several rounds to reach everybody. */
const MAX_RECIPIENTS = 32
/** A smaller relative change of the load is sent to only one member per round. */
const NOTABLE_CHANGE = 0.02

/** A member that has ever reported a cost has stopped counting, so its load of 0 is no proof of idleness. */
export function isComparable(
  figure: Pick<LoadFigure, 'isCost' | 'load'>,
  isCost: boolean,
): boolean {
  return figure.isCost === isCost || (!figure.isCost && figure.load === 0)
}

function meanOf(members: readonly Omit<Capacity, 'id'>[]): number {
  return sumOf(members) / members.reduce((sum, { weight }) => sum + weight, 0)
}

/** Holds the latest load figure of each member that can own slots, and decides who receives the local one. */
export class LoadBoard {
  private readonly id: string
  private readonly figures = new Map<string, LoadFigure>()
  private weights: ReadonlyMap<string, number> = new Map()
  private announced: LoadFigure | undefined
  /** The number of members that have not been sent the latest notable change. */
  private uninformed = 0
  private turn = 0

  constructor(id: string) {
    this.id = id
  }

  /** The number of rounds by which another member's figure can be older than the local figure. */
  get lagRounds(): number {
    return 1 + Math.ceil((this.weights.size - 1) / MAX_RECIPIENTS)
  }

  /** Sets the members that can own slots. Returns whether they, or their weights, have changed. */
  follow(weights: ReadonlyMap<string, number>): boolean {
    const isSame = [...weights].every(([id, weight]) => this.weights.get(id) === weight)
    if (isSame && weights.size === this.weights.size) return false
    for (const id of this.figures.keys()) if (!weights.has(id)) this.figures.delete(id)
    this.weights = weights
    this.announced = undefined
    return true
  }

  /** Returns 0 for a member that cannot own slots. */
  weightOf(id: string): number {
    return this.weights.get(id) ?? 0
  }

  figureOf(id: string): LoadFigure | undefined {
    return this.figures.get(id)
  }

  record(id: string, figure: LoadFigure): void {
    if (this.weights.has(id)) this.figures.set(id, figure)
  }

  /** Returns the other members whose load is measured in this unit, or which have not chosen a unit yet. */
  others(isCost: boolean): (Capacity & LoadFigure)[] {
    return [...this.figures]
      .filter(([id, figure]) => id !== this.id && isComparable(figure, isCost))
      .map(([id, figure]) => Object.assign({ id, weight: this.weightOf(id) }, figure))
  }

  /**
   * Returns the ring's load per unit of weight, given this member's current load. The room of a member
   * that accepts no slots is not counted, because it would make all other members seem overloaded.
   */
  meanWith(load: number, isCost: boolean): number {
    const own = { load, weight: this.weightOf(this.id) }
    const others = this.others(isCost)
    const mean = meanOf([own, ...others])
    const usable = others.filter((one) => !one.refusal || one.load >= mean * one.weight)
    return meanOf([own, ...usable])
  }

  /** Records the local figure, and returns the members to which it should be sent in this round. */
  announce(figure: LoadFigure, peers: readonly string[]): string[] {
    const { announced } = this
    this.record(this.id, figure)
    const isSame =
      announced !== undefined &&
      Math.abs(figure.load - announced.load) <= NOTABLE_CHANGE * announced.load &&
      figure.refusal === announced.refusal &&
      figure.damping === announced.damping &&
      figure.hotSlot === announced.hotSlot
    if (!isSame) [this.announced, this.uninformed] = [figure, peers.length]
    const count = Math.min(Math.max(1, this.uninformed), MAX_RECIPIENTS, peers.length)
    this.uninformed = Math.max(0, this.uninformed - count)
    return Array.from({ length: count }, () => peers[this.turn++ % peers.length])
  }
}
