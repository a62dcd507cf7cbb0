import { once } from 'node:events'
import { createServer, request as httpRequest } from 'node:http'
import { text } from 'node:stream/consumers'
import { LONG_RUN, quickWaitsOf } from '../changes/conditions.js'
import { range, wait } from '../helpers.js'
import { keyOfEachSlot } from './handler.js'

const PORT = 8080
/** Each kind of work has its own route, or its own HTTP method. */
const METHODS = { quick: 'POST', slow: 'PUT', job: 'PATCH', poll: 'GET' }
/** The timeout of the work that exceeds the default without any handoff. Quick requests keep the default. */
const LONG_TIMEOUT_MS = 800_000
/** A crowd exceeds the 1,024 calls that a connection carries. */
const CROWD = 1_100
const MAX_CROWDS = 2
/** A request that has not started after this time is being held. */
const HELD_AFTER_MS = 250

const isLong = (kind) => kind === 'job' || kind === 'poll'

/**
 * Runs quick requests, slow requests, rare jobs and long polls on one ring. The jobs and polls stop on their
 * `signal`, but ignore `own.moving`. A gateway without slots sends most requests, and never changes.
 */
export function mixedWork(run) {
  const { gyre, ledger, plan, dice, uses } = run
  const { mix } = plan
  const waits = quickWaitsOf(plan)
  const durations = { ...mix.ms, slow: plan.slowMs.handler }
  /** The unfinished requests by their id. */
  const pending = new Map()
  /** The number of unfinished requests of the gateway for each key, apart from the quick requests. */
  const slowerCounts = new Map()
  const latestIds = new Map()
  const acquiredAt = new Map()
  let crowds = 0

  function checkOrder(member, { id, key, sender }) {
    const latest = latestIds.get(`${sender} ${key}`)
    if (id < latest) run.fail('out of order', `${id} starts after ${latest} on ${member}`)
    else latestIds.set(`${sender} ${key}`, id)
  }

  function checkWait(member, { id, sentAt, isBehindSlower }, { slot, moving }) {
    const waitedMs = Math.round(run.world.now - sentAt)
    const isStaying = !moving.aborted && acquiredAt.get(slot) + waits.arrivalMs < sentAt
    const detail = `${id} for slot ${slot} on ${member}, for ${waitedMs} ms`
    if (isStaying && waitedMs > waits.stayingMs) run.fail('wait for another slot', detail)
    // A request waits for its slot's hook, whose duration includes the hook's own wait for a connection.
    const pooled = run.poolWaits.get(slot)
    const limitMs = waits.movingMs + (pooled?.until > sentAt ? pooled.waitMs : 0)
    if (!isBehindSlower && waitedMs > limitMs) run.fail('quick request waits', detail)
  }

  async function work(member, request, own, signal) {
    const { id, kind } = request
    const startedAt = run.world.now
    const share = uses.varies && !isLong(kind) ? dice.next() : 1
    try {
      if (durations[kind] > 0) await wait(durations[kind] * share, signal)
    } catch {
      const ranMs = Math.round(run.world.now - startedAt)
      request.isGivenUp = isLong(kind) && LONG_RUN.mayBeGivenUp(member, ranMs, run)
      if (request.isGivenUp) return run.count('run given up')
      return run.fail(`${kind} aborted`, `${id} in slot ${own.slot} on ${member} after ${ranMs} ms`)
    }
    if (!own.check()) run.fail('slot taken', `from ${id} for slot ${own.slot} on ${member}`)
    else member.local.write?.(own.slot)
  }

  function handle(member, id, own, signal) {
    const request = pending.get(id)
    if (request === undefined) return run.fail('request starts late', `${id} on ${member}`)
    request.hasStarted = true
    if (!request.isInCrowd) run.log(member, 'handles', request.kind, id, `in slot ${own.slot}`)
    ledger.startOnce('request', id, member)
    if (plan.layer === 'routes') checkOrder(member, request)
    if (request.kind === 'quick') checkWait(member, request, own)
    const name = `${request.kind} ${id}`
    return ledger.occupy(member, name, own.slot, () => work(member, request, own, signal))
  }

  function openRoutes(member) {
    for (const route of [...Object.keys(METHODS), 'crowd'])
      member.ring.route(route).handle(({ body, own, signal }) => handle(member, body, own, signal))
  }

  function openServer(member) {
    const options = { keyOf: gyre.pathPart(1) }
    const listener = gyre.httpOnRing(member.ring, options, async ({ url }, response, own) => {
      await handle(member, Number(url.split('/')[2]), own, own.signal)
      response.end('done')
    })
    member.local.stop = gyre.gracefulStop(member.cluster, createServer(listener).listen(PORT))
  }

  function open(member) {
    member.ring.on('acquire', ({ slots }) => {
      for (const slot of slots) acquiredAt.set(slot, run.world.now)
    })
    if (plan.layer === 'routes') openRoutes(member)
    else openServer(member)
  }

  function forward(member, { id, key, kind, isInCrowd }) {
    // More than 1,024 requests for one key and route would be an overload, which may reorder requests.
    const route = isInCrowd && id % 2 === 0 ? 'crowd' : kind
    const options = kind === 'quick' ? {} : { timeoutMs: LONG_TIMEOUT_MS }
    return member.callRing(() => member.ring.route(route).forward(key, id, options))
  }

  async function fetch({ node }, { id, key, kind }) {
    const options = { agent: false, method: METHODS[kind] }
    const request = httpRequest(`http://${node.id}:${PORT}/${key}/${id}`, options)
    const [response] = await once(request.on('error', () => {}).end(), 'response')
    const body = await text(response)
    if (body !== 'done') throw Object.assign(new Error(body.trim()), { code: response.statusCode })
  }

  function send(kind, key, sender = run.gateway, isInCrowd = false) {
    const countSlower = (by) => {
      if (kind !== 'quick') slowerCounts.set(key, (slowerCounts.get(key) ?? 0) + by)
    }
    const sendOnce = async (member, id) => {
      // Only a route keeps the order of one member's requests for a key.
      const isOrdered = plan.layer === 'routes' && member === run.gateway
      const isBehindSlower = isOrdered && slowerCounts.get(key) > 0
      const request = { id, kind, key, sender, sentAt: run.world.now, isBehindSlower, isInCrowd }
      pending.set(id, request)
      countSlower(1)
      if (uses.crowd && kind !== 'quick' && !isInCrowd) void followWithCrowd(request)
      try {
        await (plan.layer === 'routes' ? forward : fetch)(member, request)
      } catch (error) {
        if (!request.isGivenUp) throw error
      } finally {
        countSlower(-1)
        pending.delete(id)
      }
    }
    return run.request(`${kind} request`, sendOnce, sender)
  }

  /** Fills the gateway's connection with requests that must wait behind a held request. */
  async function followWithCrowd(request) {
    await wait(HELD_AFTER_MS)
    if (request.hasStarted || pending.size > CROWD / 4 + plan.slots || crowds++ >= MAX_CROWDS)
      return
    run.count('crowd')
    run.log(run.gateway, 'sends a crowd behind', request.id)
    for (const _ of range(CROWD)) void send('quick', request.key, run.gateway, true)
  }

  async function repeat(everyMs, action) {
    await wait(everyMs * dice.next())
    while (run.isLoaded) {
      await action()
      await wait(everyMs * (0.5 + dice.next()))
    }
  }

  function load() {
    const { ring } = run.gateway
    const keysOf = (prefix) =>
      keyOfEachSlot(run, prefix).toSorted((one, other) => ring.slotOf(one) - ring.slotOf(other))
    const [keys, quickKeys] = ['k', uses.sharedKeys ? 'k' : 'q'].map(keysOf)
    const busySlots = Math.ceil(mix.busyShare * plan.slots)
    // Half of the quick requests meet the slots that have long runs.
    const keyOf = (all) => all[dice.below(dice.next() < 0.5 ? busySlots : plan.slots)]
    void repeat(400, () => void send('quick', keyOf(quickKeys)))
    void repeat(800, () => void send('quick', keyOf(quickKeys), dice.pick(run.serving)))
    if (durations.slow > 0) void repeat(mix.slowEveryMs, () => void send('slow', keyOf(keys)))
    if (durations.job > 0)
      void repeat(durations.job / 3, () => void send('job', keys[dice.below(busySlots)]))
    for (const key of durations.poll > 0 ? keys.slice(0, busySlots) : [])
      void wait(Math.min(durations.poll, mix.warmUpMs) * dice.next()).then(() =>
        repeat(100, () => send('poll', key)),
      )
  }

  return { open, load }
}
