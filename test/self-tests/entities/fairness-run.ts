import { forbid } from '../../../sim/histories/forbid.js'
import { others } from '../../../sim/plans/plan.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { oneOf } from './workload.js'
import { FAIRNESS_NODES, PLACES_PER_HOST, RenderService } from './fairness/render-service.js'

export const FAIRNESS_TROUBLES = [
  'a failing worker',
  'poisoned inputs',
  'a burst',
  'rare crashes',
  'an isolated host',
  'long tasks',
] as const

export type FairnessTrouble = (typeof FAIRNESS_TROUBLES)[number]

const PLACES = FAIRNESS_NODES * PLACES_PER_HOST
const NODES = others(FAIRNESS_NODES, [])
const MINUTE_MS = 60_000
/** The longest pause of a failing worker, and the time after which a quiet worker counts as healthy. */
const RECOVERY_MS = 2 * MINUTE_MS

const keysOf = (tenant: string, count: number): string[] => {
  return Array.from({ length: count }, (_, at) => `${tenant}:${at}`)
}

/**
 * Causes one trouble, and judges by what happens to the healthy tasks beside it. Consecutive seeds use
 * each trouble: first with a database, then with the memory store, and then both again with groups.
 */
export class FairnessRun {
  readonly service: RenderService
  private readonly world: SimulatedWorld
  private readonly trouble: FairnessTrouble

  constructor(world: SimulatedWorld, trouble?: FairnessTrouble) {
    const { length } = FAIRNESS_TROUBLES
    const variant = trouble ? 0 : Math.floor((world.seed - 1) / length) % 4
    this.world = world
    this.trouble = trouble ?? FAIRNESS_TROUBLES[(world.seed - 1) % length]
    const hasGroups = variant > 1 || this.trouble === 'a burst'
    this.service = new RenderService(world, variant % 2 === 1, hasGroups)
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    const checks: Record<FairnessTrouble, () => Promise<void>> = {
      'a failing worker': () => this.breakWorker(),
      'poisoned inputs': () => this.poisonInputs(),
      'a burst': () => this.submitBurst(),
      'rare crashes': () => this.crashRarely(),
      'an isolated host': () => this.isolateHost(),
      'long tasks': () => this.runLong(),
    }
    await this.settle()
    await checks[this.trouble]()
  }

  private async breakWorker(): Promise<void> {
    const { world, service } = this
    const [keys, ms] = [keysOf('a', 60), oneOf([500, 3_000, 10_000])]
    const broken = (service.brokenNode = oneOf(NODES))
    const id = world.node(broken).cluster?.id as string
    await service.start(keys, () => ({ ms, isRetried: true }))
    await world.sleep(3_000 * Math.random())
    if (Math.random() < 0.5) await this.restart(oneOf(others(FAIRNESS_NODES, [broken])))
    await this.waitForEnds(keys, 5 * MINUTE_MS)
    const failed = keys.filter((key) => service.ends.get(key)?.status !== 'completed').length
    this.forbid(failed > 1, `${failed} of ${keys.length} tasks have failed for good`)
    // Blame needs a success on another member and a later failure here, so the tasks must continue.
    await service.start(keysOf('b', 40 * PLACES), () => ({ ms: 5_000, isRetried: true }))
    const isNamed = (): boolean => service.problems.some(({ members }) => members.includes(id))
    this.forbid(!(await this.within(RECOVERY_MS, isNamed)), 'the status does not name the worker')
    service.brokenNode = undefined
    const hasRecovered = await this.within(RECOVERY_MS, () => service.active.length === PLACES)
    this.forbid(!hasRecovered, 'the repaired worker does not use its places')
  }

  /** Either 30 % of the inputs fail, or all inputs of a batch that precedes the healthy tasks. */
  private async poisonInputs(): Promise<void> {
    const { world, service } = this
    const [isBatch, ms] = [Math.random() < 0.5, 1_000]
    const keys = keysOf('a', 200)
    const isPoisoned = keys.map((_, at) => (isBatch ? at < 100 : Math.random() < 0.3))
    const healthy = keys.filter((_, at) => !isPoisoned[at])
    // During a gap, the runners have only bad inputs, so that no probe can succeed.
    const gapMs = isBatch ? oneOf([0, 6_000]) : 0
    const startedAtMs = world.now + gapMs
    if (isBatch) await service.start(keys.slice(0, 100), () => ({ ms, isPoisoned: true }))
    await world.sleep(gapMs)
    const rest = isBatch ? 100 : 0
    await service.start(keys.slice(rest), (at) => ({ ms, isPoisoned: isPoisoned[rest + at] }))
    const limitMs = 1.2 * (Math.ceil(healthy.length / PLACES) * ms + 500)
    await world.sleep(startedAtMs + limitMs - world.now)
    const left = healthy.filter((key) => service.ends.get(key)?.status !== 'completed').length
    this.forbid(left > 0, `${left} healthy tasks have not completed within ${limitMs} ms`)
  }

  private async submitBurst(): Promise<void> {
    const { world, service } = this
    const burst = keysOf('burst', 400)
    const waits: number[] = []
    await service.start(burst, () => ({ ms: 100 }))
    for (let tenant = 0; tenant < 5; tenant++) {
      const [key, submittedAtMs] = [`${tenant}:0`, world.now]
      await service.start([key], () => ({ ms: 100 }))
      await this.waitForEnds([key], MINUTE_MS)
      waits.push(
        (service.runs.find((run) => run.key === key)?.startedAtMs as number) - submittedAtMs,
      )
    }
    this.forbid(Math.max(...waits) > 500, `the other tenants have waited for [${waits}] ms`)
    await this.waitForEnds(burst, MINUTE_MS)
  }

  /** The clocks are stepped instead of waiting, so only the stored times show how long a run was. */
  private async crashRarely(): Promise<void> {
    const { world, service } = this
    const keys = keysOf('feed', PLACES - PLACES_PER_HOST)
    const areRunning = (): boolean =>
      new Set(service.active.map(({ key }) => key)).size === keys.length
    await service.start(keys, () => ({ ms: 24 * 60 * MINUTE_MS }))
    await this.within(5_000, areRunning)
    for (let kills = 1; kills <= 7; kills++) {
      for (const node of NODES) world.stepClock(node, 31 * 60)
      await this.restart(service.active.find(({ key }) => key === keys[0])?.node as number)
      this.forbid(!(await this.within(5_000, areRunning)), `a feed is delayed after ${kills} kills`)
      this.forbid(service.problems.length > 0, `a feed is reported after ${kills} kills`)
    }
  }

  private async isolateHost(): Promise<void> {
    const { world, service } = this
    const [keys, isolated] = [keysOf('a', PLACES), oneOf(NODES)]
    await service.start(keys, () => ({ ms: 2 * MINUTE_MS }))
    await world.sleep(5_000)
    const healthy = service.runs.filter(({ node }) => node !== isolated)
    const heal = world.partition([[isolated], others(FAIRNESS_NODES, [isolated])])
    await world.sleep(oneOf([8_000, 20_000, 30_000, 60_000, 90_000]))
    heal()
    await this.waitForEnds(keys, 15 * MINUTE_MS)
    const repeated = healthy.filter(
      (run) => service.runs.findLast(({ key }) => key === run.key) !== run,
    )
    this.forbid(
      repeated.length > 0,
      `${repeated.length} of ${healthy.length} healthy runs were discarded`,
    )
  }

  private async runLong(): Promise<void> {
    const { service } = this
    await service.start(keysOf('a', 2 * PLACES), () => ({ ms: 30 * MINUTE_MS }))
    for (let minutes = 1; minutes <= 12; minutes++) {
      await this.world.sleep(MINUTE_MS)
      this.forbid(
        service.problems.length > 0,
        `healthy tasks are reported after ${minutes} minutes`,
      )
    }
    this.forbid(service.active.length < PLACES, 'a place is not used')
  }

  private async restart(node: number): Promise<void> {
    const { world } = this
    world.kill(node)
    await world.sleep(2_000)
    world.start(node)
    await world.sleep(1_000)
    await this.settle()
  }

  private async settle(): Promise<void> {
    const hasSettled = await this.within(MINUTE_MS, () => this.service.isSettled)
    this.forbid(!hasSettled, 'the cluster has not settled')
  }

  private async waitForEnds(keys: readonly string[], limitMs: number): Promise<void> {
    const haveEnded = (): boolean => keys.every((key) => this.service.ends.has(key))
    this.forbid(!(await this.within(limitMs, haveEnded)), 'a task has not ended')
  }

  private async within(ms: number, holds: () => boolean): Promise<boolean> {
    const { world } = this
    for (const endMs = world.now + ms; !holds(); await world.sleep(250)) {
      if (world.now >= endMs) return false
    }
    return true
  }

  private forbid(isViolated: boolean, violation: string): void {
    forbid(isViolated, `${violation}, beside ${this.trouble}`)
  }
}
