import { Entity, entities, memoryStore } from '../../../lib/entities/index.js'
import { simulate } from '../../../sim/index.js'
import type { World } from '../members.js'
import { KINDS, Unit } from './kinds.js'

const RING = { slots: 8 }

/** The entity that the work calls. */
export class Cell extends Entity<any> {
  state = ''

  set(text: string) {
    this.state = text
  }

  size() {
    return this.state.length
  }

  act(name: string) {
    return this.env.act(name)
  }
}

interface TrialOptions {
  readonly nodes?: number
  /** The number of units of work. */
  readonly units?: number
  /** Whether the units are in the memory store, whose commits let many of them start in one batch. */
  readonly isInMemory?: boolean
  /** The users' code. */
  work(host, key: string): unknown
  /** The method `act` of the cells. */
  act?(name: string): unknown
  /** Adds the types that the rule needs to each member. */
  open?(host): void
}

/** Runs the same code as work of one kind, in a simulated cluster. */
export class Trial {
  readonly world: World
  readonly hosts: any[] = []
  /** The keys of the units that have succeeded. */
  readonly done = new Set<string>()
  private readonly kind: (typeof KINDS)[string]
  private readonly keys: string[]
  private readonly firstRuns = new Map<string, number>()
  private isArmed = false
  private hasStarted = false

  constructor(world: World, kind: string, units: number) {
    this.world = world
    this.kind = KINDS[kind]
    this.keys = Array.from({ length: units }, (_, at) => `k${at}`)
  }

  get isDone(): boolean {
    return this.done.size === this.keys.length
  }

  /** Only one time of a schedule is a unit of work. */
  isFirstRun(key: string, dueAt: number): boolean {
    return this.isArmed && this.firstRuns.getOrInsert(key, dueAt) === dueAt
  }

  /** Starts all units, and resolves once the first is running. */
  async begin(): Promise<void> {
    const { kind, keys, hosts } = this
    this.isArmed = true
    for (const host of hosts) host.run(() => kind.startEverywhere?.(host, keys))
    for (const key of keys) hosts[0].run(async () => kind.start?.(hosts[0], key)).catch(() => {})
    await this.world.until(() => this.hasStarted, 20_000)
  }

  async join(index: number, { work, act, open, isInMemory }: TrialOptions): Promise<void> {
    const node = this.world.node(index)
    const cluster = await this.world.join(index)
    const options = { store: { ...node.store.entities, shared: true }, ring: RING }
    const host: any = { trial: this, index, cluster, options, act, run: (code) => node.run(code) }
    host.work = async (key: string) => {
      this.hasStarted = true
      await work(host, key)
      this.done.add(key)
    }
    cluster.on('fault', () => {})
    node.run(() => {
      const store = isInMemory ? memoryStore({ minMembers: 1 }) : options.store
      const own = { ...options, ...this.kind.options, store, env: host }
      host.cells = entities(cluster, 'cells', Cell, { ...options, env: host })
      host.units = entities(cluster, 'units', Unit, own)
      open?.(host)
      this.kind.open?.(host, this.keys)
    })
    this.hosts[index] = host
  }
}

/** Resolves with the verdict of `judge`. */
export function runTrial(
  kind: string,
  options: TrialOptions,
  judge: (trial: Trial) => Promise<boolean>,
): Promise<boolean> {
  const { nodes = 1, units = 1 } = options
  return simulate({ nodes, seed: 1, checks: false, limitMs: 1e9 }, async (world) => {
    const trial = new Trial(world, kind, units)
    await Promise.all(Array.from({ length: nodes }, (_, index) => trial.join(index, options)))
    await world.sleep(3_000)
    return judge(trial)
  })
}
