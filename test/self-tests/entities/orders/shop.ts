import { type Entities, Entity, EntityTask } from '../../../../lib/entities/index.js'
import type { SimulatedNode } from '../../../../sim/simulate/world/simulated-node.js'

/** How long a method stays uncommitted, so that faults hit it during and after its nested calls. */
const [WALLET_LINGER_MS, SHOP_LINGER_MS] = [40, 200]
const BILLING_DELAY_MS = 1_000

export interface Order {
  readonly id: string
  readonly shop: string
  /** The wallets that each pay the price. */
  readonly wallets: readonly string[]
  /** Whether the order depends on a carrier, which fails by chance. */
  readonly hasCarrier: boolean
}

export type OrderResult = 'bought' | 'sold out' | 'declined' | 'no carrier'
/** The amount for each order and each bill. */
export type Amounts = Record<string, number>

export interface ShopEnv {
  readonly node: SimulatedNode
  readonly wallets: Entities<Wallet>
  /** Reports the bill that the alarm of a shop is about to charge. */
  readonly billing: (shop: string, bill: string) => void
}

export class Wallet extends Entity<Pick<ShopEnv, 'node'>> {
  state = { isFrozen: false, paid: {} as Amounts }

  /** Returns false if the payment is declined. */
  async pay(id: string, amount: number): Promise<boolean> {
    await this.env.node.sleep(WALLET_LINGER_MS)
    if (this.state.isFrozen) return false
    this.state.paid[id] = (this.state.paid[id] ?? 0) + amount
    return true
  }

  refund(id: string, amount: number): void {
    this.state.paid[id] -= amount
  }

  freeze(isFrozen: boolean): void {
    this.state.isFrozen = isFrozen
  }

  async isFrozen(): Promise<boolean> {
    await this.env.node.sleep(WALLET_LINGER_MS)
    return this.state.isFrozen
  }

  paid(): Amounts {
    return this.state.paid
  }
}

/** Every method is correct if it runs once, and all of them change what the other methods branch on. */
export class Shop extends Entity<ShopEnv> {
  state = { stock: 1, price: 10, due: 0, bills: 0, booked: {} as Amounts }

  private readonly stocktaking = new EntityTask(this, 'stocktaking', countStock, (outcome) => {
    if (outcome.status === 'completed') this.state.stock = outcome.result
  })

  async buy(order: Order): Promise<OrderResult> {
    const { state, env } = this
    state.booked[order.id] ??= 0
    if (state.stock === 0) return 'sold out'
    const wallets = order.wallets.map((key) => env.wallets.get(key))
    const payments = await Promise.all(wallets.map((one) => one.pay(order.id, state.price)))
    const isDeclined = payments.includes(false)
    const isRefunded = isDeclined || (order.hasCarrier && Math.random() < 0.5)
    for (const [at, wallet] of wallets.entries())
      if (isRefunded && payments[at]) await wallet.refund(order.id, state.price)
    await env.node.sleep(SHOP_LINGER_MS)
    if (isRefunded) return isDeclined ? 'declined' : 'no carrier'
    state.stock--
    state.booked[order.id] += wallets.length * state.price
    return 'bought'
  }

  /** Like `buy`, but rolls back unless the order is placed. */
  async buyOrThrow(order: Order): Promise<OrderResult> {
    const result = await this.buy(order)
    if (result === 'bought') return result
    throw Object.assign(new Error(result), { code: 'REFUSED' })
  }

  browse(wallets: readonly string[]): Promise<boolean> {
    return this.env.wallets.get(wallets[Math.floor(wallets.length * Math.random())]).isFrozen()
  }

  restock(stock: number, price: number): void {
    Object.assign(this.state, { stock, price })
  }

  takeStock(stock: number): void {
    this.stocktaking.start(stock)
  }

  /** Adds usage, for which the alarm bills the shop's own wallet. */
  use(units: number): void {
    this.state.due += units
    if (this.alarmAt === undefined) this.setAlarm(Date.now() + BILLING_DELAY_MS)
  }

  waive(): void {
    this.state.due = 0
  }

  async alarm(): Promise<void> {
    const { state, env, key } = this
    state.stock = Number(state.stock === 0)
    if (state.due === 0) return
    const bill = `bill-${++state.bills}-of-${key}`
    env.billing(key, bill)
    await env.wallets.get(key).pay(bill, state.due)
    await env.node.sleep(SHOP_LINGER_MS)
    state.booked[bill] = state.due
    state.due = 0
  }

  /** Returns undefined while the alarm is set. */
  booked(): Amounts | undefined {
    return this.alarmAt === undefined ? this.state.booked : undefined
  }
}

/** Places orders through messages. */
export class Agent extends Entity<{ readonly shops: Entities<Shop> }> {
  state = {}

  forward(order: Order): void {
    this.send(this.env.shops, order.shop).buy(order)
  }
}

function countStock(_context: unknown, stock: number): Promise<number> {
  return new Promise((resolve) => setTimeout(resolve, BILLING_DELAY_MS, stock))
}
