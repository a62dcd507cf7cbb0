import { range, wait } from '../helpers.js'
import { Run } from '../run.js'
import { VOTERS } from './conditions.js'
import { entityType } from './entity-type.js'
import { Pod } from './pod.js'
import { ringService } from './ring-service.js'

/** The zones of consecutive machines. */
const ZONES = {
  none: [undefined],
  two: ['a', 'b'],
  three: ['a', 'b', 'c'],
  uneven: ['a', 'b', 'c', 'a', 'a', 'b', 'a', 'a'],
}
const ID_PREFIXES = { short: 'shop-api', long: 'payments-settlement-worker-eu-central-production' }
/** Longer than the grace period after a leave and the expiry of a lease, after which a wrong takeover would start. */
const QUIET_MS = 3_500
const SETTLE_WITHIN_MS = 60_000
/** The number of pods that are the seeds when the fleet starts. */
const FIRST_SEEDS = 3

/** A simulation of pods that an orchestrator places on machines. */
export class FleetRun extends Run {
  /** Every pod that has been started. */
  members = []
  /** Becomes a part of the ids of new pods. */
  release = 0
  /** The `generation` with which new pods open the rings that have no entities. */
  generation = 0
  /** The time at which a slot last changed its owner. */
  movedAt = 0
  /** The slots whose state the plan's fault may have lost. */
  exposed = new Set()
  covers = (pod, slot) => !pod?.hasFailed && !this.exposed.has(slot)
  #nextNode = 0

  constructor(setup) {
    super(setup)
    const { members, podsPerMachine, zones, rings } = this.plan
    this.senders = this.members
    this.machines = range(Math.ceil(members / podsPerMachine)).map((index) => {
      const zone = ZONES[zones][index % ZONES[zones].length]
      const name = `ip-10-0-${index}-17.ec2.internal`
      return { name, zone: zone && `eu-central-1${zone}`, isOpen: true }
    })
    const hasVoters = rings.some(({ mode }) => mode === 'majority')
    this.voters = range(hasVoters ? VOTERS.count : 0).map((index) => `voter-${index}`)
    this.parts = rings.map((ring, index) => {
      return (ring.store ? entityType : ringService)(this, `ring-${index}`, ring)
    })
  }

  get running() {
    return this.members.filter(({ isRunning }) => isRunning)
  }

  /** The voters and the only seed, which keep their ids and addresses. */
  get stable() {
    return this.serving.filter(({ isVoter, index }) => isVoter || index === this.plan.onlySeed)
  }

  /** The pods that a planned change may stop for good, in a random order. */
  get replaceable() {
    const { stable } = this
    return this.dice.shuffle(this.serving.filter((pod) => !stable.includes(pod)))
  }

  /** Returns the options of a ring in any mode. */
  ringOptions({ node }, { mode, slots }) {
    const ofMode = { majority: { voters: this.voters }, lease: { leases: node.store.leases } }
    return { mode, slots, ...ofMode[mode] }
  }

  async startFleet() {
    const { onlySeed, seedDelayMs } = this.plan
    if (onlySeed !== undefined) this.count(seedDelayMs > 0 ? 'late seed' : 'single seed')
    const pods = range(this.plan.members).map((index) => {
      return this.#create(this.machines[index % this.machines.length], this.voters[index])
    })
    const start = async (pod) => {
      if (pod.index === onlySeed) await wait(seedDelayMs)
      await pod.start(pods.slice(0, FIRST_SEEDS))
    }
    await Promise.all(pods.map(start))
    await this.settle(1_000)
  }

  /** Starts a pod on the open machine with the fewest pods, and resolves with it when it is ready or lost. */
  async startPod() {
    await wait(this.plan.bootMs * (0.5 + this.dice.next()))
    const staying = this.running.filter(({ isTerminating }) => !isTerminating)
    const loadOf = (machine) => staying.filter((pod) => pod.machine === machine).length
    const open = this.dice.shuffle(this.machines.filter(({ isOpen }) => isOpen))
    const pod = this.#create(open.toSorted((one, other) => loadOf(one) - loadOf(other))[0])
    await pod.start()
    return pod
  }

  /** Starts the next process of a pod that has exited, and resolves when that process is ready. */
  restartPod({ index, id, machine, isVoter }) {
    this.members.push(new Pod(this, { index, id, machine, isVoter }))
    return this.members.at(-1).start()
  }

  /** Waits until every slot has had exactly one owner for a while. */
  settle(quietMs = QUIET_MS) {
    const startedAt = this.world.now
    const unsettled = () => this.parts.flatMap((part) => part.owners.unsettled())
    const isQuiet = () => this.world.now - Math.max(startedAt, this.movedAt) >= quietMs
    const isSettled = () => isQuiet() && unsettled().length === 0
    return this.eventually('unsettled', isSettled, () => `${unsettled()}`, SETTLE_WITHIN_MS)
  }

  #create(machine, voterId) {
    const index = this.#nextNode++
    const hashOf = (number) => (Math.imul(number, 0x9e3779b1) >>> 0).toString(36).padEnd(7, 'x')
    const suffix = `${hashOf(this.plan.seed + this.release)}-${hashOf(this.plan.seed + 1_000 * index)}`
    const id = voterId ?? `${ID_PREFIXES[this.plan.ids]}-${suffix}`
    this.members.push(new Pod(this, { index, id, machine, isVoter: voterId !== undefined }))
    return this.members.at(-1)
  }
}
