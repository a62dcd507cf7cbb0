import { range, wait } from '../helpers.js'
import { NEW_GENERATION, RETRIES } from './conditions.js'
import { SlotOwners } from './slot-owners.js'
import { SurvivingCopies } from './surviving-copies.js'

/** How long the workers of a withdrawn pod may take to stop, which is longer than a grace period. */
const SLOW_STOP_MS = 4_000

/** A ring with a route, and optionally with a worker and a carried counter for each slot. */
export function ringService(run, name, options) {
  const { ledger, plan } = run
  const { slots, mode, hasState, hasWorkers, stopMs } = options
  const owners = new SlotOwners(run, name, slots)
  const survivors = new SurvivingCopies(run, options)
  /** The contexts of each slot's workers, by pod. */
  const workers = range(slots).map(() => new Map())
  const idempotent = plan.fault !== undefined
  const switchMs = plan.steps.includes('new generation') ? NEW_GENERATION.timeoutMs : undefined
  const timeoutMs = idempotent ? RETRIES.timeoutMs : switchMs

  function write(pod, slot) {
    const { counters } = pod.local[name]
    const slotName = owners.nameOf(slot)
    counters.set(slot, ledger.increment(slotName, counters.get(slot), pod, slotName))
  }

  function carry(pod, { ring, counters, copies }) {
    ring.carry({
      release({ slot }) {
        const state = Buffer.from(`${counters.get(slot) ?? 0} ${copies.get(slot)}`.padEnd(100))
        counters.delete(slot)
        return state
      },
      acquire({ slot }, state) {
        const [counter, copy] = state ? `${Buffer.from(state)}`.split(' ') : []
        counters.set(slot, state && Number(counter))
        copies.set(slot, copy ?? survivors.start(pod, slot))
        write(pod, slot)
      },
    })
  }

  /** A lease rules out a second owner even for the slots of a failing pod. */
  function checkLease(pod, slot) {
    for (const [other, own] of mode === 'available' ? [] : workers[slot]) {
      if (other !== pod && other.node.run(() => own.check()))
        run.fail('two owners', `${owners.nameOf(slot)} on ${pod} and ${other}`)
    }
  }

  async function work(pod, own) {
    const { slot, signal } = own
    const slotName = owners.nameOf(slot)
    checkLease(pod, slot)
    workers[slot].set(pod, own)
    await ledger.occupy(pod, `the worker of ${slotName}`, slotName, async () => {
      if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve))
      // A worker whose slot is lost or gets a new fencing token stops immediately.
      const maxMs = pod.isWithdrawn ? SLOW_STOP_MS : stopMs
      if (maxMs > 0 && own.check()) await wait(maxMs * run.dice.next())
    })
    if (workers[slot].get(pod) === own) workers[slot].delete(pod)
  }

  function open(pod) {
    const ring = pod.cluster.ring(name, {
      ...run.ringOptions(pod, options),
      generation: run.generation,
      hangMs: options.hangMs,
    })
    const [route, counters, copies] = [ring.route('write'), new Map(), new Map()]
    const local = (pod.local[name] = { ring, route, counters, copies })
    owners.follow(pod, ring)
    if (hasState) carry(pod, local)
    if (hasWorkers) ring.each((own) => work(pod, own))
    const handle = ({ body: id, own }) => {
      if (!idempotent) ledger.startOnce('request', id, pod)
      if (!hasState) return
      write(pod, own.slot)
      survivors.use(pod, own.slot, copies.get(own.slot))
    }
    local.route.handle(handle, { idempotent })
  }

  async function send(pod, id) {
    const { route } = pod.local[name]
    const key = `k${run.dice.below(100_000)}`
    try {
      await pod.call(() => route.forward(key, id, { timeoutMs }))
    } catch (error) {
      if (!pod.hasFailed) throw error
    }
  }

  /** Gives every slot a state that an empty slot cannot be mistaken for. */
  function fill() {
    for (const slot of range(hasState ? slots : 0)) write(owners.ownerOf(slot), slot)
  }

  function exited(pod) {
    owners.exited(pod)
    for (const ofSlot of workers) ofSlot.delete(pod)
  }

  function verify() {
    const isBehind = ({ local }) => local[name].ring.status.generation !== run.generation
    const behind = run.serving.filter(isBehind)
    if (behind.length > 0) run.fail('old generation', `${name} on [${behind}]`)
    for (const slot of range(slots)) {
      const [owner, slotName] = [owners.ownerOf(slot), owners.nameOf(slot)]
      const working = [...workers[slot].keys()]
      if (hasWorkers && `${working}` !== `${owner}`)
        run.fail('workers differ', `${slotName} of ${owner} has workers on [${working}]`)
      if (hasState && owner && run.covers(owner, slotName))
        ledger.verify(slotName, owner.local[name].counters.get(slot), owner)
      if (hasState && owner) survivors.verify(slot, slotName, owner.local[name].copies.get(slot))
    }
  }

  return { owners, open, send, fill, exited, verify }
}
