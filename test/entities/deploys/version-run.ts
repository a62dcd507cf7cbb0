import {
  Entity,
  type EntityOptions,
  EntityTask,
  type RegisteredEntities,
  entities,
  memoryStore,
} from '../../../lib/entities/index.js'
import type { Cluster } from '../../../lib/index.js'
import { Ring } from '../../../lib/rings/placement/index.js'
import { simulate } from '../../../sim/index.js'
import { sharedDatabaseOf } from '../../../sim/simulate/world/shared-database.js'
import { type World, sleep } from '../members.js'

// Deploys a new `version` under load in the simulator, and compares the stored work with the work that
// was acknowledged. Node 0 only calls and watches, and the other nodes are hosts.

export const STYLES = ['rollout', 'surge', 'canary'] as const

export interface Plan {
  readonly seed: number
  readonly style: (typeof STYLES)[number]
  readonly store: 'memory' | 'database'
  readonly balance: boolean
  /** Plants a bug, with which no owner reports a newer record. */
  readonly ignoresVersions?: boolean
}

interface Result {
  readonly violations: readonly string[]
  readonly calls: number
  /** The number of slots in which an owner has found a record that was too new. */
  readonly misplacedSlots: number
  /** The longest call, without the time for which a crash was undetected or no host qualified. */
  readonly slowestMs: number
}

const SLOTS = 64
const KEYS = Array.from({ length: 48 }, (_, index) => `k${index}`)
const METHODS = ['add', 'add', 'remind', 'forward', 'runHere', 'runAnywhere'] as const
const MAX_CALL_MS = 5_000
const silent = { debug() {}, info() {}, warn() {}, error() {} }

/** Each piece of work appends its id to `done`. The two versions cannot read each other's state. */
class Old extends Entity<{ ledgers?: RegisteredEntities<any> }> {
  state: any = { done: [], reminders: [] }
  here = new EntityTask(this, 'here', work, ({ args }) => this.add(args[0]))
  anywhere = new EntityTask(this, 'anywhere', work, ({ args }) => this.add(args[0]), {
    runOn: 'any',
  })

  add(id: number): void {
    this.done().push(id)
    this.broadcast(String(id))
  }

  remind(id: number): void {
    this.state.reminders.push(id)
    this.setAlarm(Date.now() + 700)
  }

  alarm(): void {
    this.done().push(...this.state.reminders.splice(0))
  }

  forward(id: number): void {
    const receiver: any = this.send(this.env.ledgers!, KEYS[(id * 7) % KEYS.length])
    receiver.add(id)
  }

  runHere(id: number): void {
    this.here.start(id)
  }

  runAnywhere(id: number): void {
    this.anywhere.start(id)
  }

  done(): number[] {
    return this.state.done
  }
}

class New extends Old {
  override state: any = { finished: [], reminders: [] }

  override done(): number[] {
    return this.state.finished
  }
}

const work = (_context: unknown, _id: number): Promise<void> => sleep(400)
const migrate = ({ done, reminders }: any): unknown => ({ finished: done, reminders })

interface Host {
  readonly cluster: Cluster
  readonly type: RegisteredEntities<Old>
  readonly version: number
}

class Deployment {
  readonly violations: string[] = []
  readonly misplaced = new Set<number>()
  readonly hosts = new Map<number, Host>()
  slowestMs = 0
  calls = 0
  private readonly world: World
  private readonly plan: Plan
  private client!: Pick<Host, 'cluster' | 'type'>
  /** Calls may wait until this time, because a crash was undetected or no host had their version. */
  private excusedUntil = 0
  private nextNode = 4
  private isLoaded = true

  constructor(world: World, plan: Plan) {
    this.world = world
    this.plan = plan
  }

  async run(): Promise<void> {
    const { world } = this
    const [cluster] = await Promise.all([
      world.join(0, { logger: silent }),
      ...[1, 2, 3].map((node) => this.start(node, 1)),
    ])
    this.client = { cluster, type: this.register(0, cluster, 1, { host: false }) }
    await this.client.type.ring.settled()
    const watched = await Promise.all(KEYS.slice(0, 12).map((key) => this.watch(key)))
    const load = this.load()
    await world.sleep(2_000)
    await this[this.plan.style]()
    await world.sleep(3_000)
    this.isLoaded = false
    await load
    await world.sleep(15_000)
    await this.checkWork()
    await this.checkWatchers(watched)
    if (!this.plan.balance) this.checkPlacement(new Set(), 'after the deploy')
  }

  // oxlint-disable-next-line no-unused-private-class-members -- the style of the plan selects it
  private async rollout(): Promise<void> {
    for (let old = this.pick(1); old !== undefined; old = this.pick(1)) {
      await this.restart(old, 2)
      if (this.hosts.size < 5 && Math.random() < 0.6) await this.disturb()
    }
  }

  // oxlint-disable-next-line no-unused-private-class-members -- the style of the plan selects it
  private async surge(): Promise<void> {
    for (let old = this.pick(1); old !== undefined; old = this.pick(1)) {
      await this.start(this.nextNode++, 2)
      await this.pause()
      await this.stop(old)
      await this.pause()
      if (this.nextNode < 8 && Math.random() < 0.6) await this.disturb()
    }
  }

  // oxlint-disable-next-line no-unused-private-class-members -- the style of the plan selects it
  private async canary(): Promise<void> {
    await this.restart(1, 2)
    await this.restart(2, 1)
    for (let step = 0; step < 3; step++) await this.disturb()
    await this.world.sleep(20_000)
    const used = new Set(KEYS.map((key) => this.client.type.ring.slotOf(key)))
    if (!this.plan.balance) this.checkPlacement(used, 'during the canary')
    for (let old = this.pick(1); old !== undefined; old = this.pick(1)) await this.restart(old, 2)
  }

  /** Restarts or adds a host of either version. */
  private async disturb(): Promise<void> {
    const version = Math.random() < 0.6 ? 1 : 2
    const node = this.pick(version)
    if (node !== undefined && Math.random() < 0.7) return this.restart(node, version)
    await this.start(this.nextNode++, version)
    await this.pause()
  }

  private pick(version: number): number | undefined {
    const nodes = [...this.hosts].filter(([, host]) => host.version === version)
    return nodes[Math.floor(Math.random() * nodes.length)]?.[0]
  }

  /** The memory store needs this time to copy its rows before the next host stops. */
  private pause(): Promise<void> {
    return this.world.sleep(4_000 + 3_000 * Math.random())
  }

  private async restart(node: number, version: number): Promise<void> {
    await this.stop(node)
    await this.world.sleep(3_000 * Math.random())
    await this.start(node, version)
    await this.pause()
  }

  private async stop(node: number): Promise<void> {
    const { world, hosts } = this
    const { cluster, version } = hosts.get(node)!
    const isKilled = Math.random() < 0.4
    hosts.delete(node)
    const isLast = version === 2 && this.pick(2) === undefined
    if (isKilled || isLast) this.excusedUntil = Infinity
    if (!isKilled) await cluster.leave()
    world.kill(node)
    const observers = [this.client, ...hosts.values()].map((one) => one.cluster)
    const isGone = ({ members }: Cluster): boolean => members.every(({ id }) => id !== cluster.id)
    await world.until(() => observers.every(isGone), 30_000)
    if (isKilled && !isLast) this.excusedUntil = world.now
  }

  private async start(node: number, version: number): Promise<void> {
    const { world, plan } = this
    const cluster = await world.join(node, { logger: silent })
    const store = plan.store === 'database' ? sharedDatabaseOf(world.node(node)) : memoryStore()
    const ring = { slots: SLOTS, balance: plan.balance }
    const type = this.register(node, cluster, version, { store, ring })
    const requireVersion = type.ring.requireVersion.bind(type.ring)
    type.ring.requireVersion = (slot, required) => {
      this.misplaced.add(slot)
      if (!plan.ignoresVersions) requireVersion(slot, required)
    }
    this.hosts.set(node, { cluster, type, version })
    if (this.excusedUntil === Infinity) this.excusedUntil = world.now
    await type.ring.settled({ timeoutMs: 15_000 }).catch((error) => this.violate(error))
  }

  private register(
    node: number,
    cluster: Cluster,
    version: number,
    options: EntityOptions<any>,
  ): RegisteredEntities<Old> {
    const env: Old['env'] = {}
    const all = { ...options, env, version, migrate }
    const Class = version === 1 ? Old : New
    return (env.ledgers = this.world.node(node).run(() => entities(cluster, 'ledgers', Class, all)))
  }

  /** With `balance`, a third of the calls go to one key, so that the balancer has reason to act. */
  private async load(): Promise<void> {
    const { world } = this
    const pending: Promise<void>[] = []
    while (this.isLoaded) {
      const isHot = this.plan.balance && Math.random() < 1 / 3
      const key =
        KEYS[isHot ? this.plan.seed % KEYS.length : Math.floor(Math.random() * KEYS.length)]
      const method = isHot ? 'add' : METHODS[Math.floor(Math.random() * METHODS.length)]
      pending.push(this.call(key, method, this.calls++))
      await world.sleep(80)
    }
    await Promise.all(pending)
  }

  private async call(key: string, method: (typeof METHODS)[number], id: number): Promise<void> {
    const startedAt = this.world.now
    try {
      await this.client.type.get(key)[method](id)
    } catch (error) {
      return this.violate(error)
    }
    const ms = this.world.now - Math.max(startedAt, this.excusedUntil)
    this.slowestMs = Math.max(this.slowestMs, ms)
    if (ms > MAX_CALL_MS) this.violate(`${key}.${method}() took ${Math.round(ms)} ms`)
  }

  private async watch(key: string): Promise<{ key: string; received: unknown[] }> {
    const received: unknown[] = []
    const messages = await this.client.type.watch(key)
    const read = async (): Promise<void> => {
      for await (const message of messages) received.push(message)
    }
    read().catch((error) => this.violate(error))
    return { key, received }
  }

  private async checkWork(): Promise<void> {
    const counts: number[] = Array(this.calls).fill(0)
    for (const key of KEYS) for (const id of await this.client.type.get(key).done()) counts[id]++
    for (const [id, count] of counts.entries())
      if (count !== 1) this.violate(`the work ${id} was done ${count} times`)
  }

  private async checkWatchers(watched: { key: string; received: unknown[] }[]): Promise<void> {
    await Promise.all(watched.map(({ key }) => this.client.type.get(key).add(-1)))
    await this.world.sleep(1_000)
    for (const { key, received } of watched) {
      if (received.at(-1) !== '-1') this.violate(`the watcher of ${key} has stopped receiving`)
      if (new Set(received).size < received.length) this.violate(`${key} has repeated a broadcast`)
    }
  }

  /** Every slot but the `exempt` ones must be where hashing alone would put it. */
  private checkPlacement(exempt: ReadonlySet<number>, when: string): void {
    const hashed = new Ring({ slots: SLOTS, seed: 'ledgers' })
    hashed.update([...this.hosts.values()].map(({ cluster }) => ({ id: cluster.id })))
    for (const [slot, owner] of this.client.type.ring.slotOwners.entries()) {
      if (!exempt.has(slot) && owner !== hashed.ownerOfSlot(slot))
        this.violate(`${when}, slot ${slot} is on "${owner}"`)
    }
  }

  private violate(problem: unknown): void {
    this.violations.push(`at ${Math.round(this.world.now)} ms: ${String(problem)}`)
  }
}

export function runDeployment(plan: Plan): Promise<Result> {
  return simulate({ nodes: 16, seed: plan.seed }, async (world) => {
    const deployment = new Deployment(world, plan)
    await deployment.run()
    const { violations, calls, misplaced, slowestMs } = deployment
    return { violations: [...violations], calls, misplacedSlots: misplaced.size, slowestMs }
  })
}
