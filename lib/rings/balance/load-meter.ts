import { type SlotRuns, WorkMeter } from './work-meter.js'

/** The age at which a measurement has lost half of its weight. */
const HALF_LIFE_SECONDS = 10
/** The weight of a load that another member has measured, as seconds of local measurement. */
const INHERITED_SECONDS = 5
/** After this long without any load, the earlier measurements are discarded. */
const IDLE_SECONDS = 60
/** Marks a slot as measured, but has no weight against the first real measurement. */
const NO_SECONDS = 1e-6
/** How long a report of an overload applies. It spans the two periods in which an overload is detected. */
const OVERLOAD_SECONDS = 10

/** What the meter needs to know about a slot at the end of a round. */
export interface MeteredSlots {
  /** Whether this member owns the slot, so that it sees the slot's load. */
  holds(slot: number): boolean
  /** Whether the slot is placed on this member, even if it has not arrived yet. */
  isPlacedHere(slot: number): boolean
  countKeys(slot: number): number
  runsOf(slot: number): SlotRuns | undefined
}

/**
 * Estimates the load of each slot as a moving average. The load is the number of calls per second plus
 * the number of running keys, until the application reports a cost. From then on, only costs count.
 */
export class LoadMeter {
  isCost = false
  readonly work: WorkMeter = new WorkMeter()
  /** The slots with a task that a move would restart. */
  slotsWithTasks: ReadonlySet<number> = new Set()
  /** The calls and the costs of each slot in the current round. */
  private readonly calls: Float64Array
  private readonly costs: Float64Array
  /** The decayed load of each slot, and the decayed time for which it has been measured. */
  private readonly sums: Float64Array
  private readonly seconds: Float64Array
  /** Marks the slots that were owned at the start of the round. Only a whole round is a measurement. */
  private readonly wasHeld: Uint8Array
  private costSquares = 0
  private overloadSeconds = 0
  private squares = 0
  private total = 0
  private silentSeconds = Infinity

  constructor(slots: number) {
    this.calls = new Float64Array(slots)
    this.costs = new Float64Array(slots)
    this.sums = new Float64Array(slots)
    this.seconds = new Float64Array(slots)
    this.wasHeld = new Uint8Array(slots)
  }

  /**
   * The variance of a measurement per unit of its load, if calls arrive at random. It is 1 for counted
   * calls, 0 for running keys, and high if a few calls cause most of the cost.
   */
  get dispersion(): number {
    return this.total > 0 ? this.squares / this.total : 0
  }

  /** Whether the latest round had no load, so that the estimates may describe traffic that has ended. */
  get isSilent(): boolean {
    return this.silentSeconds > 0
  }

  get isOverloaded(): boolean {
    return this.overloadSeconds > 0
  }

  /** Reports an overload that further slots would make worse. Repeat the call while the overload lasts. */
  reportOverload(): void {
    this.overloadSeconds = OVERLOAD_SECONDS
  }

  count(slot: number): void {
    this.calls[slot]++
  }

  addCost(slot: number, cost: number): void {
    if (!this.isCost) this.reset()
    this.isCost = true
    this.costs[slot] += cost
    this.costSquares += cost * cost
  }

  /** Returns the load of a slot per second, or undefined if it has not been measured yet. */
  loadOf(slot: number): number | undefined {
    return this.seconds[slot] > 0 ? this.sums[slot] / this.seconds[slot] : undefined
  }

  /** Adopts the previous owner's figure for a slot, which applies until the slot has been measured here. */
  inherit(slot: number, load: number): void {
    this.sums[slot] = load * INHERITED_SECONDS
    this.seconds[slot] = INHERITED_SECONDS
    this.silentSeconds = 0
  }

  /** Discards all measurements of the load. */
  reset(): void {
    for (const values of [this.costs, this.sums, this.seconds, this.wasHeld]) values.fill(0)
    this.costSquares = this.squares = this.total = 0
  }

  /** Ends a round that has lasted for `elapsed` seconds. */
  roll(elapsed: number, slots: MeteredSlots): void {
    const { calls, costs, work, sums, seconds, wasHeld } = this
    const decay = 0.5 ** (elapsed / HALF_LIFE_SECONDS)
    // The load has started at an unknown time within the first round after an idle period.
    const isIdle = this.silentSeconds >= IDLE_SECONDS
    let [total, allCalls] = [0, 0]
    work.startRound()
    for (let slot = 0; slot < calls.length; slot++) {
      const holds = slots.holds(slot)
      const demand = holds ? calls[slot] + slots.countKeys(slot) * elapsed : 0
      const runs = holds ? slots.runsOf(slot) : undefined
      if (runs === undefined) work.forget(slot)
      else work.record(slot, demand, runs, elapsed, decay)
      allCalls += calls[slot]
      if (holds && wasHeld[slot] === 1) {
        const load = this.isCost ? costs[slot] : demand
        total += load
        sums[slot] = isIdle ? 0 : sums[slot] * decay + load
        seconds[slot] = isIdle ? NO_SECONDS : seconds[slot] * decay + elapsed
      } else if (!holds && !slots.isPlacedHere(slot)) sums[slot] = seconds[slot] = 0
      wasHeld[slot] = Number(holds)
    }
    calls.fill(0)
    costs.fill(0)
    this.overloadSeconds -= elapsed
    this.silentSeconds = total > 0 ? 0 : this.silentSeconds + elapsed
    this.total = this.total * decay + total
    const squares = this.isCost ? this.costSquares : allCalls
    this.squares = this.squares * decay + (total > 0 ? squares : 0)
    this.costSquares = 0
  }
}
