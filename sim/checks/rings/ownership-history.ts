import { StepCounter, counterOf } from '../step-counter.js'

/** Records over time how many slots of one ring each node owns, and how many lack a single owner. */
export class OwnershipHistory {
  readonly name: string
  readonly slots: number
  readonly title: string
  /** When the last member closed the ring. From then on, the slots need no owner. */
  closedMs: number = Infinity
  /** The slots of each node that has ever owned one. */
  readonly owned: Map<number, StepCounter> = new Map()
  /** The slots of each node that another node owns too. */
  readonly contested: Map<number, StepCounter> = new Map()
  readonly unowned: StepCounter = new StepCounter()
  readonly dual: StepCounter = new StepCounter()
  /** The slots that await their first owner or the receiver of a handoff. */
  readonly inTransit: StepCounter = new StepCounter()
  private readonly owners: Set<number>[]
  /** For each slot, the counter that includes it while it has no owner. */
  private readonly vacancies: StepCounter[]
  /** The time since which each slot of `inTransit` has waited, in the order of those times. */
  private readonly waitingSince = new Map<number, number>()

  constructor(name: string, mode: string, slots: number, openedMs: number) {
    this.name = name
    this.slots = slots
    this.title = `${name} (${slots} ${slots === 1 ? 'slot' : 'slots'}, ${mode} mode)`
    this.owners = Array.from({ length: slots }, () => new Set())
    this.vacancies = Array(slots).fill(this.inTransit)
    this.inTransit.add(openedMs, slots)
    for (let slot = 0; slot < slots; slot++) this.waitingSince.set(slot, openedMs)
  }

  add(atMs: number, node: number, slot: number): void {
    if (this.owners[slot].has(node)) return
    this.count(atMs, slot, -1)
    this.owners[slot].add(node)
    this.waitingSince.delete(slot)
    this.count(atMs, slot, 1)
  }

  remove(atMs: number, node: number, slot: number, isHandoff: boolean): void {
    if (!this.owners[slot].has(node)) return
    this.count(atMs, slot, -1)
    this.owners[slot].delete(node)
    this.vacancies[slot] = isHandoff ? this.inTransit : this.unowned
    if (isHandoff && this.owners[slot].size === 0) this.waitingSince.set(slot, atMs)
    this.count(atMs, slot, 1)
  }

  /** Treats each slot that has been in transit since before `beforeMs` as unowned for its whole wait. */
  expireTransits(beforeMs: number): void {
    for (const [slot, sinceMs] of this.waitingSince) {
      if (sinceMs >= beforeMs) return
      this.waitingSince.delete(slot)
      this.vacancies[slot] = this.unowned
      this.inTransit.backdate(sinceMs, -1)
      this.unowned.backdate(sinceMs, 1)
    }
  }

  /** Changes every counter that includes the slot in its current state. */
  private count(atMs: number, slot: number, change: number): void {
    const owners = this.owners[slot]
    if (owners.size === 0) this.vacancies[slot].add(atMs, change)
    if (owners.size > 1) this.dual.add(atMs, change)
    for (const node of owners) {
      counterOf(this.owned, node).add(atMs, change)
      if (owners.size > 1) counterOf(this.contested, node).add(atMs, change)
    }
  }
}
