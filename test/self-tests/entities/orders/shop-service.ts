import type { GyreError } from '../../../../lib/base/error.js'
import { type Entities, entities, memoryStore } from '../../../../lib/entities/index.js'
import type { SimulatedNode } from '../../../../sim/simulate/world/simulated-node.js'
import type { OrderLedger } from './order-ledger.js'
import { Agent, type Order, Shop, Wallet } from './shop.js'

export const SHOP_NODES = 4
/** The node that hosts no entities, and that no fault affects. Its calls therefore always have an outcome. */
export const WEB_NODE = 3
/** No fault lasts so long, so no call fails with `DEADLINE`. */
const TIMEOUT_MS = 90_000

export interface ShopProcess {
  readonly cluster: SimulatedNode['cluster']
  readonly wallets: Entities<Wallet>
  readonly shops: Entities<Shop>
  readonly agents: Entities<Agent>
}

/** Registers the types in each process, and tells the ledger which messages and alarms have failed. */
export class ShopService {
  /** The newest process of each node that has joined. */
  readonly processes: ShopProcess[] = []
  private readonly store: 'database' | 'memory'
  private readonly ledger: OrderLedger
  private readonly seeds: () => SimulatedNode['endpoint'][]
  private readonly latestBills = new Map<string, string>()

  constructor(
    store: 'database' | 'memory',
    ledger: OrderLedger,
    seeds: () => SimulatedNode['endpoint'][],
  ) {
    this.store = store
    this.ledger = ledger
    this.seeds = seeds
  }

  async serve(node: SimulatedNode): Promise<void> {
    const cluster = await node.join({ seeds: this.seeds() })
    cluster.on('fault', (fault) => this.examine(fault))
    const store = this.store === 'memory' ? memoryStore() : node.store.entities
    const host = node.index !== WEB_NODE
    const options = { store, host, timeoutMs: TIMEOUT_MS, ring: { slots: 8 } }
    const billing = (shop: string, bill: string): void => void this.latestBills.set(shop, bill)
    const wallets = entities(cluster, 'wallets', Wallet, { ...options, env: { node } })
    const shops = entities(cluster, 'shops', Shop, { ...options, env: { node, wallets, billing } })
    const agents = entities(cluster, 'agents', Agent, { ...options, env: { shops } })
    this.processes[node.index] = { cluster, wallets, shops, agents }
  }

  private examine({ code, cause, dropped, message }: GyreError): void {
    if (code !== 'CALL_LOST' && Object(cause).code !== 'CALL_LOST') return
    const [, shop = ''] = /^shops\("(shop-\d+)"\)/.exec(message) ?? []
    const id = (dropped?.args[0] as Order | undefined)?.id ?? this.latestBills.get(shop)
    if (id !== undefined) this.ledger.lost.add(id)
  }
}
