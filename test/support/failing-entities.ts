import {
  type Entities,
  Entity,
  EntityTask,
  entities,
  memoryStore,
} from '../../lib/entities/index.js'
import type { Cluster } from '../../lib/index.js'
import { SharedStore } from './accounts.js'

// Six entity types, each of which can be given one of the faults that an operator must resolve.

/** The fault of each type: its key, its problem and alert, and the cause that operators must find. */
export const FAULTS = [
  {
    type: 'profiles',
    key: 'user/1041',
    kind: 'record',
    code: 'RECORDS_DAMAGED',
    alert: 'GyreRecordsDamaged',
    cause: 'the stored record cannot be read',
  },
  {
    type: 'carts',
    key: 'cart/ann',
    kind: 'commit',
    code: 'COMMITS_REJECTED',
    alert: 'GyreCommitsRejected',
    cause: 'permission denied for table carts',
  },
  {
    type: 'games',
    key: 'match/77',
    kind: 'version',
    code: 'STATE_TOO_NEW',
    alert: 'GyreStateTooNew',
    cause: 'has version 2, but its owner runs version 1',
  },
  {
    type: 'invoices',
    key: 'invoice/2026-0113',
    kind: 'alarm',
    code: 'ALARMS_FAILING',
    alert: 'GyreAlarmsFailing',
    cause: 'the billing service responded with 503',
  },
  {
    type: 'orders',
    key: 'order/5512',
    kind: 'message',
    code: 'MESSAGES_STUCK',
    alert: 'GyreMessagesStuck',
    cause: 'warehouse/north',
  },
  {
    type: 'reports',
    key: 'report/march',
    kind: 'task',
    code: 'TASKS_STUCK',
    alert: 'GyreTasksStuck',
    cause: 'the archive is read-only',
  },
] as const

const [RECORD, COMMIT, VERSION, ALARM, MESSAGE, TASK] = FAULTS

interface Env {
  readonly types: Record<string, Entities<Item>>
  readonly outages: Set<string>
}

class Item extends Entity<Env> {
  state = { items: [] as string[] }
  rendering = new EntityTask(
    this,
    'rendering',
    () => {},
    () => {
      if (this.env.outages.has('archive')) throw new Error(TASK.cause)
    },
  )

  render(): void {
    this.rendering.start()
  }

  add(item: string): void {
    this.state.items = [...this.state.items.slice(-4), item]
  }

  async wait(ms: number): Promise<void> {
    await new Promise((resolve) => setTimeout(resolve, ms))
  }

  bill(): void {
    this.setAlarm(Date.now())
  }

  alarm(): void {
    if (this.env.outages.has('billing')) throw new Error(ALARM.cause)
    this.add('billed')
  }

  ship(item: string): void {
    this.send(this.env.types.orders, MESSAGE.cause).reserve(item)
  }

  async reserve(item: string): Promise<void> {
    if (this.env.outages.has('warehouse')) await new Promise(() => {})
    this.add(item)
  }
}

/** Runs code as the member with the given index. */
type RunOn = <T>(index: number, work: () => T) => T

export class FailingEntities {
  readonly store: SharedStore = new SharedStore()
  /** The dependencies that are down: `billing`, `warehouse`, `archive` or `database`. */
  readonly outages: Set<string> = new Set()
  private readonly clusters: readonly Cluster[]
  private readonly envs: readonly Env[]
  private readonly runOn: RunOn

  constructor(clusters: readonly Cluster[], runOn: RunOn = (_, work) => work()) {
    this.clusters = clusters
    this.runOn = runOn
    this.envs = clusters.map(() => ({ types: {}, outages: this.outages }))
    for (const cluster of clusters) cluster.on('fault', () => {})
    this.store.before = (operation, _, type) => {
      const isRejected = operation === 'commit' && type === COMMIT.type
      if (isRejected && this.outages.has('database')) throw new Error(COMMIT.cause)
    }
  }

  /** The handles of the first member, by type. */
  get types(): Env['types'] {
    return this.envs[0].types
  }

  async start(): Promise<void> {
    await Promise.all(FAULTS.map(({ type }) => this.deploy(type, type === VERSION.type ? 2 : 1)))
  }

  /** Registers a version of a type on every member, in place of the current version. */
  async deploy(type: string, version: number): Promise<void> {
    await Promise.all(this.envs.map(({ types }, at) => this.runOn(at, () => types[type]?.close())))
    const options = { store: this.store, ring: { slots: 16 }, timeoutMs: 1_000, version }
    const migrate = version > 1 ? { migrate: (state: unknown) => state } : {}
    const opened = this.envs.map((env, index) => {
      const all = { store: memoryStore(), ...options, ...migrate, env }
      const open = (): Entities<Item> => entities(this.clusters[index], type, Item, all)
      return (env.types[type] = this.runOn(index, open))
    })
    await Promise.all(opened.map(({ ring }) => ring.settled()))
  }

  /** Causes all six faults. */
  async fail(): Promise<void> {
    await this.types.games.get(VERSION.key).add('e4')
    await this.deploy(VERSION.type, 1)
    this.store.rows(RECORD.type).set(RECORD.key, { etag: 'edited', data: '{"format":1,"sta' })
    for (const name of ['billing', 'warehouse', 'archive', 'database']) this.outages.add(name)
    await this.types.invoices.get(ALARM.key).bill()
    await this.types.orders.get(MESSAGE.key).ship('teapot')
    await this.types.reports.get(TASK.key).render()
    await this.call()
  }

  /** Calls the entities whose faults appear only in calls. Resolves with the number that failed. */
  async call(): Promise<number> {
    const calls = [RECORD, COMMIT, VERSION].map(({ type, key }) => {
      return this.runOn(0, () => this.types[type].get(key).add('tea'))
    })
    return (await Promise.allSettled(calls)).filter(({ status }) => status === 'rejected').length
  }
}
