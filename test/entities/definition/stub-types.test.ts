import {
  type Entities,
  Entity,
  type EntitySocket,
  entities,
  memoryStore,
} from '../../../lib/entities/index.js'
import type { Cluster } from '../../../lib/index.js'

// `npm run typecheck` checks this file. The function is never called.

class Cart extends Entity<{ readonly carts: Entities<Cart> }> {
  state = { items: [] as string[] }
  add(item: string, count?: number): number {
    const sent: void = this.send(this.env.carts, this.key).add(item, count)
    // @ts-expect-error The arguments of a message are checked.
    this.send(this.env.carts, this.key).add(sent)
    return this.hidden()
  }
  async list(): Promise<string[]> {
    return this.state.items
  }
  alarm(): void {}
  onMessage(_socket: EntitySocket): void {}
  private hidden(): number {
    return 0
  }
}

export async function check(cluster: Cluster, carts: Entities<Cart>): Promise<[number, string[]]> {
  const cart = entities(cluster, 'carts', Cart, { store: memoryStore(), env: { carts } }).get('ann')
  // @ts-expect-error The env option has the type that the class declares.
  entities(cluster, 'carts', Cart, { store: memoryStore(), env: { carts: 1 } })
  // @ts-expect-error Arguments are checked.
  await cart.add(1)
  // @ts-expect-error gyre calls the alarm.
  await cart.alarm()
  // @ts-expect-error gyre calls the handlers of sockets.
  await cart.onMessage()
  // @ts-expect-error Private methods are hidden.
  await cart.hidden()
  // @ts-expect-error The methods of Entity are hidden.
  await cart.destroy()
  // @ts-expect-error The state is not remote.
  void cart.state
  return [await cart.add('tea'), await cart.list()]
}
