import { forbid } from '../../../sim/histories/forbid.js'
import { others } from '../../../sim/plans/plan.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { oneOf } from './workload.js'
import { type JobState, findJobViolation } from './runners/job.js'
import { JobService, MAX_TASKS, RUNNER_NODES } from './runners/job-service.js'
import { RUNNER_FAULTS, type RunnerFault } from './runners/runner-faults.js'

const PLACES = RUNNER_NODES * MAX_TASKS
const DURATIONS_MS = [1, 300, 3_000, 8_000, 20_000, 50_000]
const SETTLE_MS = 90_000
/** The time in which all tasks must end after one exit, and after faults that can cause backoffs. */
const [PROMPT_MS, DELAYED_MS] = [30_000, 400_000]
/** The time in which idle members must take waiting tasks, and that time if a connection may be dead. */
const [SPREAD_MS, RECONNECT_MS] = [1_000, 10_000]

/**
 * Gives one owner more tasks than it can run, and aims a fault at that owner, at a member that runs
 * its tasks, or at their link. Consecutive seeds use each fault: first with a database, then with the
 * memory store, and then twice with a second fault during the recovery.
 */
export class RunnerSweep {
  readonly service: JobService
  private readonly world: SimulatedWorld
  private readonly faults: RunnerFault[]
  private readonly history: string[] = []
  private keyCount = 0

  constructor(world: SimulatedWorld, fault?: RunnerFault) {
    const variant = fault ? 0 : Math.floor((world.seed - 1) / RUNNER_FAULTS.length) % 4
    this.world = world
    this.service = new JobService(world, variant === 1)
    this.faults = [
      fault ?? (RUNNER_FAULTS.at((world.seed - 1) % RUNNER_FAULTS.length) as RunnerFault),
    ]
    if (variant > 1) this.faults.push(oneOf(RUNNER_FAULTS))
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    const { world, service, faults } = this
    const owner = oneOf(others(RUNNER_NODES, []))
    const taskMs = oneOf([400, 2_000, 4_000])
    await this.settle()
    const keys = await this.start(owner, oneOf([MAX_TASKS + 2, PLACES, PLACES + 4]), taskMs)
    // Most faults arrive while claims, calls or outcomes are in flight.
    await world.sleep(taskMs * oneOf([0, 0.25, 1, Math.random()]) + 15 * Math.random() ** 2)
    const key = service.active.find(({ node }) => node !== owner)?.key ?? oneOf(keys)
    const injections = faults.map(async (fault, at) => {
      await world.sleep(at * oneOf([20, 600, 5_000, 30_000]) * Math.random())
      await this.inject(fault, key)
    })
    await Promise.all([...injections, this.stopLater(oneOf(keys), taskMs * Math.random())])
    await this.settle()
    const isUnambiguous = faults.every((fault) => fault.isUnambiguous)
    await this.audit(keys, isUnambiguous && faults.length === 1 ? PROMPT_MS : DELAYED_MS)
    // After two faults, no host may be left for which a leaving member could finish its runs.
    if (isUnambiguous) this.checkRepetitions(keys, faults.length > 1)
    await this.checkPlaces(owner, isUnambiguous ? SPREAD_MS : RECONNECT_MS)
  }

  /** Starts tasks in new entities of one owner, and returns their keys. */
  private async start(owner: number, count: number, ms: number): Promise<string[]> {
    const { node, jobs } = this.service.hosts[owner]
    // The search for keys would never end if the member owned no slot.
    await this.expect(() => jobs.ring.owned.length > 0, SETTLE_MS, `member ${owner} owns no slot`)
    const keys: string[] = []
    while (keys.length < count) {
      const key = `job-${++this.keyCount}`
      if (jobs.ring.owned.includes(jobs.ring.slotOf(key))) keys.push(key)
    }
    await node.run(() => Promise.all(keys.map((key) => jobs.get(key).start(ms))))
    return keys
  }

  /** Aims a fault at the key's current owner and runner, or at random nodes if there are none. */
  private async inject(fault: RunnerFault, key: string): Promise<void> {
    const { world, service } = this
    const host = service.hosts.find(({ jobs, process }) => process.isAlive() && jobs.ring.owns(key))
    const owner = (host ?? oneOf(service.hosts)).node.index
    const run = service.runsOf(key).findLast(({ node }) => node !== owner)
    const [runner, ms] = [run?.node ?? oneOf(others(RUNNER_NODES, [owner])), oneOf(DURATIONS_MS)]
    const details = `owner ${owner}, runner ${runner}, at ${Math.round(world.now)} ms for ${ms} ms`
    this.history.push(`${fault.name} (${details})`)
    await fault.inject({ world, service, owner, runner, ms })
  }

  /** The call may fail, because the audit reads from the state whether the task was stopped. */
  private async stopLater(key: string, ms: number): Promise<void> {
    await this.world.sleep(ms)
    const { node, jobs, process } = oneOf(this.service.hosts)
    if (process.isAlive()) node.after(0, () => void Promise.allSettled([jobs.get(key).stop()]))
  }

  private async audit(keys: readonly string[], limitMs: number): Promise<void> {
    const { service } = this
    const { node, table } = service.hosts[0]
    // The rows are read directly, because a call would wake an entity that has been overlooked.
    const read = async (key: string): Promise<{ state: JobState; tasks?: object }> => {
      return JSON.parse((await node.run(() => table.load(key)))?.data as string)
    }
    const endMs = this.world.now + limitMs
    for (const key of keys) {
      const hasEnded = async (): Promise<boolean> => (await read(key)).tasks === undefined
      await this.expect(hasEnded, endMs - this.world.now, `the task of "${key}" was forgotten`)
    }
    await this.expect(() => service.active.length === 0, SETTLE_MS, 'a stale run has not ended')
    for (const key of keys) {
      const attempts = service.runsOf(key).map(({ attempt }) => attempt)
      const violation = findJobViolation((await read(key)).state, attempts)
      this.forbid(violation !== undefined, `the task of "${key}" ${violation}`)
    }
  }

  private checkRepetitions(keys: readonly string[], mayLeaveAbort: boolean): void {
    const repeated = keys.flatMap((key) => this.service.runsOf(key).slice(0, -1))
    for (const { key, node, process, signal } of repeated) {
      const isNeedless = process.isAlive() || (process.hasLeft && !mayLeaveAbort)
      this.forbid(
        isNeedless,
        `"${key}" has run again, although its runner ${node} had not failed (${signal.reason})`,
      )
    }
  }

  /** Checks that the faults have leaked no place, and that no member is overlooked as busy. */
  private async checkPlaces(owner: number, withinMs: number): Promise<void> {
    await this.start(owner, PLACES, 2 * withinMs)
    const isFull = (): boolean => this.service.active.length === PLACES
    await this.expect(isFull, withinMs, 'a task waits beside an idle member')
  }

  private settle(): Promise<void> {
    return this.expect(() => this.service.isSettled, SETTLE_MS, 'the cluster has not settled')
  }

  private async expect(holds: () => unknown, withinMs: number, violation: string): Promise<void> {
    const { world } = this
    for (const endMs = world.now + withinMs; !(await holds()); await world.sleep(500)) {
      this.forbid(world.now >= endMs, violation)
    }
  }

  private forbid(isViolated: boolean, violation: string): void {
    forbid(isViolated, [violation, ...this.history].join(', after '))
  }
}
