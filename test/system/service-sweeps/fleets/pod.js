import { wait } from '../helpers.js'
import { DEREGISTRATION_MS, KEYS, SILENT } from '../member.js'

/** The number of addresses that a headless service returns. */
const SEEDS = 8

/** One process of a fleet. Unless it restarts in place, each pod has a new id and a new address. */
export class Pod {
  cluster
  /** What the parts of the service keep in the process. */
  local = {}
  isRunning = true
  isServing = false
  isTerminating = false
  isWithdrawn = false
  /** Whether the plan's fault has hit this pod. */
  hasFailed = false
  #run
  #onExit
  #exited = new Promise((resolve) => (this.#onExit = resolve))

  constructor(run, { index, id, machine, isVoter }) {
    Object.assign(this, { index, id, machine, isVoter })
    this.#run = run
    this.node = run.world.node(index)
  }

  toString() {
    return this.id
  }

  /** A host of the memory store must leave instead of withdrawing. */
  get withdrawableRings() {
    const isMemory = (index) => this.#run.plan.rings[index].store === 'memory'
    return Object.values(this.local).flatMap(({ ring }, index) => (isMemory(index) ? [] : ring))
  }

  setWithdrawn(isWithdrawn) {
    this.isWithdrawn = isWithdrawn
    for (const ring of this.withdrawableRings) this.node.run(() => ring.setWithdrawn(isWithdrawn))
  }

  /** Resolves when the process is ready, or has been lost. A plan's only seed replaces `seeds`. */
  start(seeds = this.#run.dice.shuffle(this.#run.serving).slice(0, SEEDS)) {
    const { onlySeed } = this.#run.plan
    const indexes = onlySeed === undefined ? seeds.map(({ index }) => index) : [onlySeed]
    return Promise.race([this.#start(indexes), this.#exited])
  }

  /** Runs a call in the process. The call resolves with nothing if the pod is lost. */
  call(send) {
    return Promise.race([this.node.run(send), this.#exited])
  }

  /** Leaves while the pod's own requests are in flight, and exits as soon as `leave` resolves. */
  async leave() {
    const run = this.#run
    this.isTerminating = true
    this.isServing = false
    await wait(DEREGISTRATION_MS + 200 * run.dice.next())
    if (!this.isRunning) return
    run.log(this, 'leaves')
    await this.call(() => this.cluster.leave())
    for (const name of this.exit('kill')) run.fail('exit during work', `${name} on ${this}`)
  }

  /** Ends the process with a method of the world, and returns the names of its unfinished work. */
  exit(method) {
    const run = this.#run
    if (!this.isRunning) return []
    run.log(this, 'exits', method)
    this.isRunning = this.isServing = false
    run.world[method](this.index)
    for (const part of run.parts) part.exited?.(this)
    this.cluster = undefined
    this.local = {}
    this.#onExit()
    return run.ledger.abandon(this)
  }

  async #start(seeds) {
    const run = this.#run
    const { name: host, zone } = this.machine
    const warn = ({ event }, message) => run.onWarning(this, event, message)
    const joining = run.world.join(this.index, {
      id: this.id,
      host,
      zone,
      seeds: seeds.map((index) => run.world.node(index).endpoint),
      logger: { ...SILENT, warn },
      keys: run.uses.keys ? KEYS : undefined,
      snapshot: this.isVoter ? 'snapshot' : undefined,
    })
    const cluster = await joining.catch((error) => {
      if (!this.hasFailed) run.fail(`join ${error.code}`, `${this}: ${error.message}`)
      this.exit('kill')
    })
    if (!this.isRunning) return
    this.cluster = cluster
    cluster.on('fault', (fault) => run.onFault(this, fault))
    this.node.run(() => run.parts.forEach((part) => part.open(this)))
    const isReady = () => !this.isRunning || cluster.readiness().ready
    await run.eventually('never ready', isReady, () => JSON.stringify(cluster.readiness()), 60_000)
    this.isServing = this.isRunning && !this.hasFailed
    run.log(this, 'is ready')
  }
}
