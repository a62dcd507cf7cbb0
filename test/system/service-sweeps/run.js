import { Dice, range, wait } from './helpers.js'
import { Ledger } from './ledger.js'

/** Longer than any plan needs, so that reaching this time means that something hangs. */
const PATIENCE_MS = 900_000
const POLL_MS = 100
/** The codes that report lost state, an aborted handler, or an unreachable member or store. */
const CONSEQUENCES = [
  'STATE_LOST',
  'HANDLER_FAILED',
  'VOTERS_LOST',
  'LEASES_DOWN',
  'NO_STREAMS',
  'NO_DATAGRAMS',
  'NOT_REACHED',
  'SEED_UNREACHED',
  'MEMBER_SILENT',
]

/** The load and the failures of one simulation. A subclass adds the `members`, their `parts` and `settle`. */
export class Run {
  isLoaded = false
  /** Whether the guarantee that a sweep checks applies to a slot on a member. */
  covers = (_member, _slot) => true
  /** Whether a member must keep the state of a slot. */
  keepsState = (member, slot) => this.covers(member, slot)
  /** Receives a member and its `fault` event. */
  onFault
  /** The members that may send requests. */
  senders
  /** The id of the latest request. */
  lastId = 0
  #trace
  #inFlight = 0
  #waiters = new Map()

  constructor({ gyre, world, plan, limits, result, trace }) {
    Object.assign(this, { gyre, world, plan, limits, result })
    /** The limits that the service passes to gyre, which derives the others. */
    this.options = limits.given ?? limits
    this.#trace = trace
    this.uses = Object.fromEntries(plan.uses.map((name) => [name, true]))
    this.dice = new Dice(plan.seed)
    this.ledger = new Ledger(this)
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
    this.result.counts[name] = (this.result.counts[name] ?? 0) + 1
  }

  fail(kind, detail) {
    const { failures } = this.result
    this.log('FAILURE', kind, detail)
    if (!failures.has(kind)) failures.set(kind, `at ${Math.round(this.world.now)} ms: ${detail}`)
  }

  /** Handles a `fault` event of a plan in which a member fails. Only the consequences of that failure may be reported. */
  expectFailure = (member, { code, message }) => {
    if (CONSEQUENCES.includes(code)) this.log(member, code, message)
    else this.fail(`fault ${code}`, `${member}: ${message}`)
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
    const [id, startedAt] = [++this.lastId, this.world.now]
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

  startLoad() {
    this.isLoaded = true
    for (const part of this.parts) part.load?.()
  }

  /** Stops the load, waits for the cluster to settle, and lets each part check its results. */
  async finish(quietMs) {
    this.isLoaded = false
    await this.eventually('request hangs', () => this.#inFlight === 0)
    await this.settle(quietMs)
    for (const part of this.parts) await part.verify?.()
  }
}
