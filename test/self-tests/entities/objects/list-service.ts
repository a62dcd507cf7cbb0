import { type EntityStore, memoryStore } from '../../../../lib/entities/index.js'
import type { GyreError, Route } from '../../../../lib/index.js'
import { type StoredObjects, storedObjects } from '../../../../lib/objects/stored/index.js'
import type { SimulatedNode } from '../../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'
import { SaveLedger } from './save-ledger.js'

type StoreKind = 'database' | 'memory'

export const OBJECT_NODES = 3
/** Clients append to the busy lists. The other objects must stay open, and only the running ones change. */
export const BUSY_KEYS = ['busy-0', 'busy-1', 'busy-2']
export const KEPT_KEYS = ['running-0', 'running-1', 'still-0', 'still-1']
const TICK_MS = 500
/** A snapshot with this padding has two parts. */
const PADDING_LENGTH = 310_000

export interface ServiceOptions {
  readonly store: StoreKind
  readonly hasLeases?: boolean
  /** Whether some snapshots of the first list are stored in parts. */
  readonly hasLargeList?: boolean
}

interface State {
  readonly items: number[]
  ticks: number
  readonly padding?: string
}

interface List {
  readonly key: string
  readonly state: State
  readonly save: () => Promise<void>
  readonly timer: NodeJS.Timeout | undefined
}

/** A request without an item reads the list. */
export interface Append {
  readonly id?: number
  readonly isConfirmed?: boolean
}

export interface ListProcess {
  readonly cluster: SimulatedNode['cluster']
  readonly lists: StoredObjects<List>
  readonly route: Route<Append, number[]>
}

/** Hosts the lists in each process. */
export class ListService {
  /** The newest process of each node that has joined. */
  readonly processes: ListProcess[] = []
  readonly ledger: SaveLedger = new SaveLedger()
  /** The number of times that a running object has been opened without its latest ticks. */
  rewinds = 0
  private readonly world: SimulatedWorld
  private readonly options: ServiceOptions
  private readonly ticks = new Map<string, number>()

  constructor(world: SimulatedWorld, options: ServiceOptions) {
    this.world = world
    this.options = options
  }

  async serve(node: SimulatedNode): Promise<void> {
    const { world, options, ledger } = this
    const seeds = Array.from({ length: OBJECT_NODES }, (_, index) => world.node(index).endpoint)
    const cluster = await node.join({ seeds })
    cluster.on('fault', (fault) => {
      ledger.hasReportedLoss ||= (fault as GyreError).code === 'STATE_LOST'
    })
    const leases = options.hasLeases && ({ mode: 'lease', leases: node.store.leases } as const)
    const lists = storedObjects<List, State>(cluster, 'lists', {
      store: options.store === 'memory' ? memoryStore() : this.observed(node.store.entities),
      ring: { slots: 16, hangMs: 3_000, ...leases },
      open: (key, { saved = { items: [], ticks: 0 }, save }) => this.open(key, saved, save),
      snapshot: ({ key, state }) => ({ ...state, padding: this.paddingOf(key, state) }),
      keepOpen: ({ key }) => KEPT_KEYS.includes(key),
      close: ({ timer }) => clearInterval(timer),
    })
    const route = lists.ring.route<Append, number[]>('append')
    route.handle(({ key, body: { id, isConfirmed } }) => {
      return lists.use(String(key), async ({ state, save }) => {
        if (id !== undefined) state.items.push(id)
        if (isConfirmed) await save()
        return id === undefined ? state.items : []
      })
    })
    this.processes[node.index] = { cluster, lists, route }
  }

  private open(key: string, state: State, save: () => Promise<void>): List {
    if ((state.padding ?? '') !== this.paddingOf(key, state))
      this.world.fail(new Error(`the snapshot of ${key} is torn`))
    if (state.ticks < (this.ticks.get(key) ?? 0)) this.rewinds++
    this.ticks.set(key, state.ticks)
    const tick = (): unknown => this.ticks.set(key, ++state.ticks)
    const timer = key.startsWith('running') ? setInterval(tick, TICK_MS) : undefined
    return { key, state, save, timer }
  }

  private paddingOf(key: string, { items: { length } }: State): string {
    const isLarge = this.options.hasLargeList && key === BUSY_KEYS[0] && length % 4 === 1
    return isLarge ? String(length % 10).repeat(PADDING_LENGTH) : ''
  }

  /** Shows the ledger every snapshot that the database accepts. */
  private observed(store: EntityStore): EntityStore {
    const open: EntityStore['open'] = (context) => {
      const table = store.open(context)
      if (context.type !== 'lists:saved') return table
      const commit: typeof table.commit = async (key, etag, row) => {
        const isStored = await table.commit(key, etag, row)
        try {
          if (isStored && row) this.ledger.committed(key, row)
        } catch (error) {
          this.world.fail(error)
        }
        return isStored
      }
      return { ...table, commit }
    }
    return { ...store, open }
  }
}
