import { forbid } from '../../../sim/histories/forbid.js'
import { others } from '../../../sim/plans/plan.js'
import type { SimulatedNode } from '../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import {
  type HostEvent,
  HostEvents,
  RECOVERY_MS,
  type StoreKind,
  inRandomOrder,
} from './host-events.js'
import { OrderLedger } from './orders/order-ledger.js'
import { SHOP_NODES, type ShopProcess, ShopService, WEB_NODE } from './orders/shop-service.js'
import type { Amounts, Order, OrderResult } from './orders/shop.js'
import { oneOf } from './workload.js'

const NODES = others(SHOP_NODES, [])
const HOSTS = others(SHOP_NODES, [WEB_NODE])
const SHOPS = others(6, []).map((at) => `shop-${at}`)
const WALLETS = others(4, []).map((at) => `wallet-${at}`)
const CLIENTS = 12
const MAX_THINKING_MS = 600
/** The least time for which the clients run, which matters for a plan without events. */
const MIN_RUN_MS = 20_000

/** The plan for one seed of `entities-orders`. */
export interface OrderPlan {
  readonly store: StoreKind
  readonly events: readonly HostEvent[]
}

function randomPlan(): OrderPlan {
  const store = oneOf<StoreKind>(['database', 'memory'])
  return { store, events: inRandomOrder(['kill', 'kill', 'pause', 'partition', 'deploy']) }
}

/** Lets calls, messages, alarms and callbacks compete for shops during faults, and audits the money. */
export class OrderRun {
  readonly service: ShopService
  private readonly world: SimulatedWorld
  private readonly plan: OrderPlan
  private readonly events: HostEvents<ShopProcess>
  private readonly ledger = new OrderLedger()
  private orders = 0
  /** Counts the starts and ends of pauses and partitions, so it is odd during such an interruption. */
  private interruptions = 0
  private isOver = false

  constructor(world: SimulatedWorld, plan: OrderPlan = randomPlan()) {
    const seeds = (): SimulatedNode['endpoint'][] => HOSTS.map((at) => world.node(at).endpoint)
    this.world = world
    this.plan = plan
    this.service = new ShopService(plan.store, this.ledger, seeds)
    this.events = new HostEvents(world, HOSTS, plan.store, this.service.processes)
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    try {
      await this.events.recovered()
      await Promise.all([this.disturb(), ...others(CLIENTS, []).map(() => this.runClient())])
      await this.audit()
    } catch (cause) {
      throw new Error(`${(cause as Error).message} (${JSON.stringify(this.plan)})`, { cause })
    }
  }

  private async disturb(): Promise<void> {
    const minimum = this.world.sleep(MIN_RUN_MS)
    for (const event of this.plan.events) {
      const step = Number(event === 'pause' || event === 'partition')
      this.interruptions += step
      await this.events.playAll([event])
      this.interruptions += step
    }
    await minimum
    this.isOver = true
  }

  private async runClient(): Promise<void> {
    while (!this.isOver) {
      await (Math.random() < 0.5 ? this.order() : this.compete())
      await this.world.sleep(MAX_THINKING_MS * Math.random())
    }
  }

  /** Makes a call that changes the branch which an order or a bill takes, or that only reads. */
  private compete(): Promise<unknown> {
    return this.onWeb(({ shops, wallets }) => {
      const shop = shops.get(oneOf(SHOPS))
      return oneOf<() => Promise<unknown>>([
        () => shop.restock(oneOf([0, 1, 1, 2]), oneOf([10, 10, 20])),
        () => shop.restock(1, 10),
        () => shop.takeStock(oneOf([0, 1])),
        () => shop.use(oneOf([1, 7])),
        () => (Math.random() < 0.5 ? shop.waive() : shop.use(30)),
        () => shop.browse(WALLETS),
        () => wallets.get(oneOf(WALLETS)).freeze(Math.random() < 0.2),
      ])()
    })
  }

  private async order(): Promise<void> {
    const way = oneOf(['call', 'call', 'call-with-id', 'message'] as const)
    const hasCarrier = Math.random() < 0.25
    const order: Order = {
      id: `${way}-${this.orders++}${hasCarrier ? '-with-carrier' : ''}`,
      shop: oneOf(SHOPS),
      wallets: inRandomOrder(WALLETS).slice(0, oneOf([1, 2])),
      hasCarrier,
    }
    if (way !== 'message') return this.buy(order, way === 'call' ? undefined : order.id)
    this.ledger.sent.add(order.id)
    await this.onWeb(({ agents }) => agents.get(`agent-${this.orders % CLIENTS}`).forward(order))
  }

  /** A client with an id uses any member, and repeats its request if that member ends or is slow. */
  private async buy(order: Order, callId: string | undefined): Promise<void> {
    const { world, ledger } = this
    const method = oneOf(['buy', 'buyOrThrow'] as const)
    const [endsAt, { interruptions }] = [world.now + RECOVERY_MS, this]
    const attempt = async (index: number): Promise<OrderResult | 'lost' | undefined> => {
      const stub = this.events.processAt(index)?.shops.get(order.shop, { callId })
      if (stub === undefined) return undefined
      return world
        .node(index)
        .run(() => stub[method](order))
        .catch((error) => {
          if (error.code === 'REFUSED') return error.message
          if (error.code === 'CALL_LOST') return 'lost'
          if (index === WEB_NODE) world.fail(error)
        })
    }
    let result = callId === undefined ? await attempt(WEB_NODE) : undefined
    while (result === undefined) {
      forbid(world.now > endsAt, `${order.id} has no outcome`)
      const patience = new Promise<undefined>((done) => {
        world.after(1_000 * oneOf([1_000, 5_000]), () => done(undefined))
      })
      result = await Promise.race([attempt(oneOf(NODES)), patience])
      if (result === undefined) await world.sleep(200)
    }
    // The web process repeats a call promptly, and other turns wait for it, so it takes the same branch.
    const isUninterrupted = interruptions % 2 === 0 && interruptions === this.interruptions
    const mustRepeat = callId === undefined && !order.hasCarrier && isUninterrupted
    forbid(
      result === 'lost' && mustRepeat,
      `another turn has overtaken the repetition of ${order.id}`,
    )
    if (result === 'lost') ledger.lost.add(order.id)
    else ledger.results.set(order.id, result)
  }

  private async audit(): Promise<void> {
    const { ledger, plan } = this
    const booked = await this.settledBooks()
    const paid = await this.onWeb(({ wallets }) => {
      return Promise.all([...WALLETS, ...SHOPS].map((key) => wallets.get(key).paid()))
    })
    ledger.audit(paid, booked)
    const [lost] = ledger.lost
    forbid(plan.events.length === 0 && lost !== undefined, `${lost} was lost without a fault`)
  }

  /** Waits until the shops have handled every message and run their alarms. */
  private async settledBooks(): Promise<Amounts> {
    const { world } = this
    for (const endsAt = world.now + RECOVERY_MS; ; await world.sleep(1_000)) {
      const books = await this.onWeb(({ shops }) => {
        return Promise.all(SHOPS.map((key) => shops.get(key).booked()))
      })
      const booked: Amounts = Object.assign({}, ...books)
      const pending = SHOPS[books.indexOf(undefined)] ?? this.ledger.findUnhandled(booked)
      if (pending === undefined) return booked
      forbid(world.now > endsAt, `the work of ${pending} has not finished`)
    }
  }

  private onWeb<T>(work: (process: ShopProcess) => Promise<T>): Promise<T> {
    return this.world.node(WEB_NODE).run(() => work(this.service.processes[WEB_NODE]))
  }
}
