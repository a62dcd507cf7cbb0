import { START_CONFLICT } from './conditions.js'
import { Dice, range, wait } from './helpers.js'
import { Ledger } from './ledger.js'
import { Member } from './member.js'
import { partsOf } from './service/parts.js'

/** Longer than any plan needs, so that reaching this time means that something hangs. */
const PATIENCE_MS = 900_000
const POLL_MS = 100

/**
 * Plays a plan of a sweep in the simulator. Returns the first description of each kind of failure,
 * and the counts of what has happened.
 */
export async function play(gyre, sweep, plan, trace = () => {}) {
  const result = { failures: new Map(), counts: {} }
  const latency = { kind: 'uniform', minMs: plan.latencyMs / 2, maxMs: plan.latencyMs }
  const options = { seed: plan.seed, nodes: plan.members, network: { latency }, checks: false }
  const limits = sweep.limitsOf(plan)
  try {
    await gyre.simulate(options, (world) => {
      return sweep.direct(new Run({ gyre, world, plan, limits, result, trace }))
    })
  } catch (error) {
    result.failures.set('uncaught error', error.stack)
    return result
  }
  if (!result.hasStartConflict) return result
  const inTurn = await play(gyre, sweep, { ...plan, startGapMs: START_CONFLICT.startGapMs }, trace)
  inTurn.counts['start conflict'] = 1
  return inTurn
}

/** One simulation: the members, the parts of their service, the load and the failures. */
class Run {
  /** The options that the next member passes to its ring. */
  ringConfig = { generation: 0, voters: [0, 1, 2] }
  isLoaded = false
  /** Whether the guarantee that a sweep checks applies to a slot on a member. */
  covers = (_member, _slot) => true
  /** Receives a member and its `fault` event. */
  onFault
  /** Whether a handoff may abort and repeat an entity's turn. */
  mayRollBack = false
  /** Whether a handoff may take longer than a cron run waits. */
  maySkipCronRuns = false
  /** Whether an entity's turn may be repeated after it has finished. */
  mayFailCommits = false
  /** Whether the requests that have waited for a slot's first owner may be overtaken. */
  mayReorderUnowned = false
  /** The members that may send requests. */
  senders
  #result
  #trace
  #inFlight = 0
  #lastId = 0
  #waiters = new Map()
  /** The first owner of each slot, until the load starts. */
  #firstOwners = new Map()
  /** The id of the last request before the latest claim of each slot. */
  #lastIdsBeforeClaim = new Map()

  constructor({ gyre, world, plan, limits, result, trace }) {
    Object.assign(this, { gyre, world, plan, limits })
    /** The limits that the service passes to gyre, which derives the others. */
    this.options = limits.given ?? limits
    this.#result = result
    this.#trace = trace
    this.uses = Object.fromEntries(plan.uses.map((name) => [name, true]))
    this.dice = new Dice(plan.seed)
    this.ledger = new Ledger(this)
    this.members = range(plan.members).map((index) => new Member(this, index))
    this.senders = this.members
    this.parts = partsOf(this)
  }

  /** The members to which a load balancer would send requests. */
  get serving() {
    return this.senders.filter(({ isServing }) => isServing)
  }

  log(subject, event, ...details) {
    this.#trace(this.world.now, `${subject}`, event, ...details)
    this.#waiters.get(event)?.()
  }

  /** Resolves when an event is next logged. */
  nextEvent(event) {
    return new Promise((resolve) => this.#waiters.set(event, resolve))
  }

  count(name) {
    this.#result.counts[name] = (this.#result.counts[name] ?? 0) + 1
  }

  fail(kind, detail) {
    const { failures } = this.#result
    this.log('FAILURE', kind, detail)
    if (!failures.has(kind)) failures.set(kind, `at ${Math.round(this.world.now)} ms: ${detail}`)
  }

  /** Waits for a condition, and records a failure if the condition stays false. */
  async eventually(kind, holds, describe = () => '', withinMs = PATIENCE_MS) {
    const endsAt = this.world.now + withinMs
    while (!(await holds())) {
      if (this.world.now > endsAt) return this.fail(kind, describe())
      await wait(POLL_MS)
    }
  }

  /** Stands for the I/O of a callback, which takes up to the time that the plan gives that callback. */
  async work(callback, signal, share = 1) {
    const ms = (this.plan.slowMs[callback] ?? 0) * share * (this.uses.varies ? this.dice.next() : 1)
    if (ms > 0) await wait(ms, this.uses.signals ? signal : undefined)
  }

  /** Calls `send` with a serving member and a new id. A rejection is a failed request. */
  async request(kind, send, member = this.dice.pick(this.serving)) {
    if (member === undefined) return
    const [id, startedAt] = [++this.#lastId, this.world.now]
    this.count(kind)
    this.#inFlight++
    try {
      await send(member, id)
    } catch (error) {
      const ms = Math.round(this.world.now - startedAt)
      this.fail(`${kind} ${error.code}`, `${id} via ${member}, after ${ms} ms: ${error.message}`)
    }
    this.#inFlight--
  }

  /** Sends requests at a steady rate, however long they take. */
  async sendSteadily(kind, everyMs, send) {
    while (this.isLoaded) {
      void this.request(kind, send)
      await wait(everyMs * (0.5 + this.dice.next()))
    }
  }

  /** Starts callers that each await their request before they send the next, which bounds a queue. */
  sendInTurn(kind, callers, send) {
    const call = async () => {
      while (this.isLoaded) {
        await this.request(kind, send)
        await wait(this.dice.next() * 200)
      }
    }
    range(callers).forEach(call)
  }

  /** Starts the members in the given order, and resolves when all of them are ready. */
  async startMembers(order = this.members) {
    const { startGapMs, members } = this.plan
    const options = startGapMs === 0 ? { minMembers: members } : {}
    await Promise.all(
      order.map((member, at) => wait(at * startGapMs).then(() => member.join(options))),
    )
  }

  /** Records that a member has taken slots for which it knows no earlier owner. */
  claimed(member, slots) {
    for (const slot of slots) this.#lastIdsBeforeClaim.set(slot, this.#lastId)
    if (this.#firstOwners === undefined || !START_CONFLICT.appliesTo(this.plan)) return
    for (const slot of slots) {
      const first = this.#firstOwners.get(slot) ?? member
      this.#firstOwners.set(slot, first)
      if (first !== member && this.#result.failures.size === 0) this.#result.hasStartConflict = true
    }
  }

  mayBeOvertaken(id, slot) {
    return this.mayReorderUnowned && id <= this.#lastIdsBeforeClaim.get(slot)
  }

  startLoad() {
    this.#firstOwners = undefined
    this.isLoaded = true
    for (const part of this.parts) part.load?.()
  }

  /** Stops the load, waits for the cluster to settle, and lets each part check its results. */
  async finish() {
    this.isLoaded = false
    await this.eventually('request hangs', () => this.#inFlight === 0)
    await this.settle()
    for (const part of this.parts) await part.verify?.()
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
    return this.eventually(
      'unsettled',
      () => unsettled().length === 0,
      describe,
      2 * (this.limits.leaveMs + drainsMs),
    )
  }
}
