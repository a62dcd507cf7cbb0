import { draw } from './draw.js'
import { entityService } from './entity-service.js'
import { HOUR_MS, join, range, sleep } from './helpers.js'
import { ringService } from './ring-service.js'

const SERVICES = { entities: entityService, ring: ringService }

// The following times count from the start of the load, except for the first two.
const PREPARE_AT_MS = 8_000
const LOAD_AT_MS = 15_000
const EVENT_AT_MS = 5_000
const HOUR_AT_MS = 10_000
const AUDIT_AT_MS = 70_000
const PUBLICATIONS = { count: 50, pauseMs: 400 }

const KEYS = [Buffer.alloc(32, 1).toString('base64')]
const LAN = { latency: { kind: 'uniform', minMs: 0.05, maxMs: 0.1 } }

/** The seeds of a control repeat these orders, because both sides of a comparison get the same requests. */
const ORDERS = 4
const SHIFT_PER_ORDER = 7

/** No load waits for its results, so a slower build receives the same requests. */
const LOADS = {
  sparse: { rounds: 60, calls: 1, pauseMs: 500 },
  lasting: { rounds: 200, calls: 1, pauseMs: 250 },
  steady: { rounds: 300, calls: 1, pauseMs: 50 },
  burst: { rounds: 2, calls: 300, pauseMs: 9_000 },
  overload: { rounds: 140, calls: 15, pauseMs: 25, delayMs: 6_500 },
}

/** Runs a generated program. The event hits the last host, so that host sends no requests. */
class GeneratedRun {
  #members = []
  #hostWithoutLeases

  constructor(gyre, program, world, recorder) {
    Object.assign(this, { gyre, program, world, recorder })
    this.hosts = hostsOf(program)
    this.service = SERVICES[program.family](gyre, program, world, recorder, this.hosts)
    const stableHosts = range(program.event === 'none' ? this.hosts : this.hosts - 1)
    this.callers = program.hasWebMember ? [this.hosts] : stableHosts
  }

  async run() {
    const { gyre, world, recorder, service } = this
    await this.#startMembers()
    await world.sleep(PREPARE_AT_MS)
    await this.#on(this.callers[0], (member) => service.prepare?.(member, this.hosts))
    await world.sleep(Math.max(0, LOAD_AT_MS - world.now))

    const startedAt = world.now
    function judge(packet) {
      recorder.charge('bytes sent', packet.length)
      return gyre.PASS
    }
    world.rule({ judge, cuts: () => false })
    if (this.program.usesHttp && this.program.hasFirewall) this.#raiseFirewall()
    world.at(startedAt + EVENT_AT_MS, () => void this.#track('event', '', () => this.#runEvent()))
    this.#startBackground()
    await Promise.all([this.#offerLoad(), service.publish && this.#publish()])
    await world.sleep(startedAt + AUDIT_AT_MS - world.now)

    await this.#on(0, async (member) => {
      await service.list?.(member).catch((error) => recorder.fail('listing', error))
      const { troubles } = world.node(0).cluster.status()
      for (const { code } of troubles) recorder.add(`problem ${code}`)
      // The reads of the audit would dilute the costs of the program.
      recorder.stopCosts()
      await service.audit(member, this.#members.filter(Boolean))
    })
  }

  #on(index, action) {
    return this.world.node(index).run(() => action(this.#members[index]))
  }

  /** The members' own connections are already open, so the rule affects only HTTP and later reconnections. */
  #raiseFirewall() {
    const { gyre, world } = this
    const judge = ({ source, target, stream, opens }) => {
      const isInbound = target === this.hosts - 1 && source !== target
      return stream && opens && isInbound ? gyre.REJECT : gyre.PASS
    }
    world.rule({ judge })
  }

  async #startMembers() {
    const { world, program } = this
    const all = range(nodesOf(program))
    for (const index of all) {
      const untilHourMs = HOUR_MS - (world.node(index).now() % HOUR_MS)
      world.stepClock(index, Math.round((untilHourMs - LOAD_AT_MS - HOUR_AT_MS) / 1_000))
    }
    const founders = all.filter((index) => program.event !== 'join' || index !== this.hosts - 1)
    await Promise.all(founders.map((index) => this.#start(index)))
  }

  async #start(index) {
    const { world, service, hosts } = this
    const { slots, balance, replicas, leaseMs, isEncrypted, zones } = this.program
    const { slowestMs, crashProbation } = this.program
    const mode = leaseMs ? 'lease' : this.program.mode
    const ring = {
      slots,
      balance,
      mode,
      ...(replicas && { replicas }),
      ...(slowestMs && { slowestMs }),
    }
    if (mode === 'majority') ring.voters = range(hosts < 3 ? 1 : 3).map((voter) => `node-${voter}`)
    if (mode === 'lease') ring.leases = { acquire: (request) => this.#acquire(index, request) }
    const cluster = await join(world, index, this.recorder, {
      ...service.clusterOptions,
      ...(isEncrypted && { keys: KEYS }),
      ...(crashProbation && { crashProbation }),
      ...(zones && { zone: `zone-${index % zones}` }),
    })
    const node = world.node(index)
    this.#members[index] = node.run(() => service.start(cluster, node, ring, index < hosts))
  }

  async #acquire(index, request) {
    if (index === this.#hostWithoutLeases) throw new Error('wrong password')
    if (this.program.leaseMs) await sleep(this.program.leaseMs)
    return this.world.node(index).store.leases.acquire(request)
  }

  async #runEvent() {
    const { gyre, world } = this
    const last = this.hosts - 1
    const stop = this.#members[last]?.stop
    const others = range(nodesOf(this.program)).filter((index) => index !== last)
    const endAfter = (ms, end) => void world.at(world.now + ms, end)
    const isolate = (ms) => endAfter(ms, world.partition([others, [last]]))
    // A reset discards the segment, whereas TCP would resend a segment that is merely dropped.
    function resetSome({ source, stream, opens, time }) {
      const isHit = source === last && stream && !opens && draw(`reset ${time}`) < 0.1
      return isHit ? gyre.REJECT : gyre.PASS
    }
    function dropMost({ source, time }) {
      return source === last && draw(`drop ${time}`) < 0.8 ? gyre.DROP : gyre.PASS
    }
    function dropLarge({ source, target, length }) {
      return length > 1_400 && [source, target].includes(last) ? gyre.DROP : gyre.PASS
    }
    const events = {
      none() {},
      join: () => this.#start(last),
      leave: () => this.#on(last, () => stop?.() ?? world.node(last).cluster.leave()),
      kill: () => world.kill(last),
      partition: () => isolate(8_000),
      outage: () => isolate(1_500),
      outages: () =>
        range(3).forEach((at) => world.at(world.now + 5_000 * at, () => isolate(2_500))),
      packetLoss: () => endAfter(10_000, world.lose(0.05)),
      lossyMember: () => endAfter(45_000, world.rule({ judge: dropMost })),
      wrongMtu: () => endAfter(45_000, world.rule({ judge: dropLarge })),
      lostLeaseStore: () => {
        this.#hostWithoutLeases = last
        endAfter(25_000, () => (this.#hostWithoutLeases = undefined))
      },
      lostResponses: () => endAfter(10_000, world.rule({ judge: resetSome })),
    }
    if (['leave', 'kill'].includes(this.program.event)) this.#members[last] = undefined
    await events[this.program.event]()
  }

  #startBackground() {
    const { world, service, callers } = this
    const requests = service.background?.(this.#members[callers[0]]) ?? []
    for (const [work, id, afterMs, send] of requests)
      world.at(
        world.now + afterMs,
        () => void this.#on(callers[0], () => this.#track(work, id, send)),
      )
  }

  async #publish() {
    for (const at of range(PUBLICATIONS.count)) {
      for (const [index, member] of this.#members.entries()) {
        if (member) this.#on(index, () => this.service.publish(member, at + 1))
      }
      await this.world.sleep(PUBLICATIONS.pauseMs)
    }
  }

  async #offerLoad() {
    const { rounds, calls, pauseMs, delayMs = 0 } = LOADS[this.program.load]
    await this.world.sleep(delayMs)
    // The order within a round follows the seed. Otherwise, all seeds of a single node would be the same run.
    const shift = ((this.world.seed - 1) % ORDERS) * SHIFT_PER_ORDER
    for (const at of range(rounds * calls)) {
      const index = at - (at % calls) + ((at + shift) % calls)
      this.#on(this.callers[index % this.callers.length], (member) => {
        const [work, result] = this.service.request(member, index)
        void this.#track(work, index, () => result)
      })
      if ((at + 1) % calls === 0) await this.world.sleep(pauseMs)
    }
  }

  async #track(work, id, action) {
    const startedAt = this.world.now
    try {
      await action()
      this.recorder.finish(work, id, this.world.now - startedAt)
    } catch (error) {
      this.recorder.fail(work, error)
    }
  }
}

function hostsOf({ event, nodes, store, hasWebMember }) {
  // An event needs a majority that it does not hit.
  if (event !== 'none') return Math.max(3, nodes + 1)
  // A new memory store waits for a second host, unless its member is alone.
  return hasWebMember && ['memory', 'full'].includes(store) ? Math.max(2, nodes) : nodes
}

const nodesOf = (program) => hostsOf(program) + Number(program.hasWebMember ?? false)

export function scriptOf(program) {
  return {
    nodes: nodesOf(program),
    network: program.isOnLan && LAN,
    run: (gyre, world, recorder) => new GeneratedRun(gyre, program, world, recorder).run(),
  }
}
