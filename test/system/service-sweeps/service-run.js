import { range, wait } from './helpers.js'
import { Member } from './member.js'
import { Run } from './run.js'
import { partsOf } from './service/parts.js'

/** A simulation of a few members, which run every feature of the service on one ring. */
export class ServiceRun extends Run {
  /** The options that the next member passes to its ring. */
  ringConfig = { generation: 0, voters: [0, 1, 2] }
  /** Receives a member, the name of an event of its ring, and the event's slots. */
  onShare
  /** Receives a member and the slot in which that member starts a handler or opens an object. */
  onUse
  /** Whether a request of a member for a slot must succeed. */
  mustServe = (member, slot, _request) => this.covers(member, slot)
  /** Whether a handoff may abort and repeat an entity's turn. */
  mayRollBack = false
  /** Whether an entity's turn may be repeated after it has finished. */
  mayFailCommits = false
  /** Whether the requests that have waited for a slot's first owner may be overtaken. */
  mayReorderUnowned = false
  /** In a plan with mixed work, a further member that takes no slots and never changes. */
  gateway
  /** The id of the last request before the latest claim of each slot. */
  #lastIdsBeforeClaim = new Map()

  constructor(setup) {
    super(setup)
    this.members = range(this.plan.members).map((index) => new Member(this, index))
    this.senders = this.members
    if (this.plan.mix) this.gateway = new Member(this, this.plan.members)
    this.parts = partsOf(this)
  }

  /** The indexes of the members that are the seeds. */
  get seeds() {
    const { onlySeed } = this.plan
    return onlySeed === undefined ? this.members.map(({ index }) => index) : [onlySeed]
  }

  /** Starts the members in the given order, except for a late seed, and resolves when all of them are ready. */
  async startMembers(order = this.members) {
    const { startGapMs, onlySeed, seedDelayMs = 0 } = this.plan
    if (onlySeed !== undefined) this.count(seedDelayMs > 0 ? 'late seed' : 'single seed')
    const delayOf = ({ index }, at) => at * startGapMs + (index === onlySeed ? seedDelayMs : 0)
    await Promise.all(
      order.map((member, at) => wait(delayOf(member, at)).then(() => member.join())),
    )
    await this.gateway?.join({ weight: 0 })
  }

  /** Records that a member has taken slots for which it knows no earlier owner. */
  claimed(member, slots) {
    for (const slot of slots) this.#lastIdsBeforeClaim.set(slot, this.lastId)
  }

  mayBeOvertaken(id, slot) {
    return this.mayReorderUnowned && id <= this.#lastIdsBeforeClaim.get(slot)
  }

  /** Waits until every slot has exactly one owner, on which all members agree. */
  settle() {
    const rings = () => this.members.flatMap(({ ring }) => ring ?? [])
    const isSettled = (slot) => {
      const owners = rings().map((ring) => ring.ownerOfSlot(slot))
      const isAgreed = owners.every(
        (owner) => owner?.member.id === owners[0]?.member.id && owner?.confidence !== 'converging',
      )
      return isAgreed && rings().filter(({ owned }) => owned.includes(slot)).length === 1
    }
    const unsettled = () => range(this.plan.slots).filter((slot) => !isSettled(slot))
    const describe = () => `slots ${unsettled()}`
    // Unless their owner is leaving, busy slots with state drain only eight at a time.
    const drainsMs = Math.ceil(this.plan.slots / 8) * (this.plan.slowMs.handler ?? 0)
    // A slot waits for the long runs that it has, and for those that start in the meantime.
    const longRunsMs = 2 * Math.max(0, ...Object.values(this.plan.mix?.ms ?? {}))
    return this.eventually(
      'unsettled',
      () => unsettled().length === 0,
      describe,
      2 * (this.limits.leaveMs + drainsMs + longRunsMs),
    )
  }
}
