import {
  Entity,
  type EntityOptions,
  EntityTask,
  entities,
  memoryStore,
} from '../../../../lib/entities/index.js'
import type { Cluster } from '../../../../lib/index.js'
import { simulate } from '../../../../sim/index.js'
import { type World, errorOf, sleep } from '../../members.js'

export const [LIMIT, SIZE] = [400_000, 2_000]

/** Lives in the simulated database, which always has room, and so is the ground truth of the payments. */
class Ledger extends Entity<any> {
  state = 0
  pay() {
    this.state++
  }
  count() {
    return this.state
  }
  post(key: string, method: string, ...args: unknown[]) {
    ;(this.send(this.env.items, key) as any)[method](...args)
  }
  relay(key: string, method: string, ...args: unknown[]) {
    return this.env.items.get(key)[method](...args)
  }
}

class Item extends Entity<any> {
  state = ''
  job = new EntityTask(this, 'job', ({ self }: any, id: string, ms: number) =>
    sleep(ms).then(() => self.buy(id)),
  )
  put(length: number) {
    this.state = '.'.repeat(length)
  }
  add(length: number) {
    this.state += '.'.repeat(length)
  }
  read() {
    return this.state
  }
  count() {
    return this.state.length
  }
  remove() {
    this.destroy()
  }
  fail(length = 0) {
    throw new Error('.'.repeat(length))
  }
  /** Makes a nested call, and then runs a method of this entity. */
  async after(key: string, nested: string, own: 'put' | 'read' | 'count' | 'fail' | 'remove') {
    await this.env.items.get(key)[nested](200)
    return this[own](200)
  }
  removeBefore(key: string) {
    this.destroy()
    return this.env.items.get(key).read()
  }
  /** Notifies another system, and destroys this entity before or after a nested call. */
  async close(order: 'before' | 'after', key: string, nested: string, ...args: unknown[]) {
    if (order === 'before') this.destroy()
    this.env.notices.push(this.key)
    await sleep(5)
    await this.env.items.get(key)[nested](...args)
    this.destroy()
  }
  shrink() {
    this.state = this.state.slice(1)
  }
  /** Changes another system beside its first nested call. */
  async notifyBeside(key: string) {
    await Promise.all([this.env.notices.push(this.key), this.env.items.get(key).read()])
  }
  /** Counts the starts of a method. */
  run(method: string, ...args: unknown[]) {
    this.env.notices.push(this.key)
    return (this as any)[method](...args)
  }
  /** Pays, and then stores the order in another entity, or in this entity. */
  async buy(id: string, isOwn = false) {
    await this.env.ledgers.get(id).pay()
    if (isOwn) this.add(200)
    else await this.env.items.get(id).add(200)
  }
  async buySlowly(id: string) {
    await this.env.ledgers.get(id).pay()
    await sleep(100)
    this.add(200)
  }
  /** Changes another system, which gyre cannot see. */
  async notify(id: string) {
    await sleep(5)
    this.env.notices.push(id)
    this.add(200)
  }
  notifyOnce(id: string) {
    return this.env.notices.includes(id) ? this.add(200) : this.notify(id)
  }
  attempt(key: string) {
    return errorOf(this.env.items.get(key).add(200)).then((error) => ({ ...error }))
  }
  post(key: string, method: string, ...args: unknown[]) {
    ;(this.send(this.env.items, key) as any)[method](...args)
  }
  /** The message takes the room that the state gives up. */
  shrinkAndPost(key: string) {
    this.put(1)
    this.post(`to-${key}`, 'buy', key)
  }
  start(id: string, ms: number) {
    this.job.start(id, ms)
  }
  remind(ms: number) {
    this.setAlarm(Date.now() + ms)
  }
  alarm() {
    this.env.notices.push('alarm')
    return this.buy(`order-of-${this.key}`)
  }
}

/** Hosts of a memory store with small limits. The last two members only call. */
export interface Shop {
  readonly world: World
  readonly hosts: Cluster[]
  readonly notices: string[]
  /** The types on each member. */
  readonly envs: { items: any; ledgers: any }[]
  /** Returns a stub on the first member that only calls. */
  readonly item: (key: string) => any
  readonly ledger: (key: string) => any
  /** Returns the highest share of its limit that a host stores. */
  readonly share: () => number
  /** Creates entities until a write fails, and returns their keys. */
  readonly fill: (prefix?: string) => Promise<string[]>
  /** Adds data, even beyond the limit, until each host stores this share. */
  readonly overfill: (share: number) => Promise<void>
}

export function withShop<T>(
  { hosts: count = 2, seed = 1, ...options }: EntityOptions & { hosts?: number; seed?: number },
  body: (shop: Shop) => Promise<T>,
): Promise<T> {
  return simulate({ nodes: count + 2, seed, checks: false }, async (world) => {
    const clusters = await world.joinAll({ maxMemoryBytes: LIMIT })
    const notices: string[] = []
    const envs = clusters.map((cluster, index) => {
      const env: any = { notices }
      const shared = { env, ring: { slots: 16 }, host: index < count }
      cluster.on('fault', () => {})
      world.node(index).run(() => {
        const store = world.node(index).store.entities
        env.ledgers = entities(cluster, 'ledgers', Ledger, { ...shared, store })
        env.items = entities(cluster, 'items', Item, {
          store: memoryStore(),
          ...shared,
          ...options,
        })
      })
      return env
    })
    const hosts = clusters.slice(0, count)
    const { items, ledgers } = envs[count]
    const share = (): number => Math.max(...hosts.map(({ memory }) => memory.storedBytes / LIMIT))
    const fill = async (prefix = 'k'): Promise<string[]> => {
      const keys: string[] = []
      while (!(await errorOf(items.get(`${prefix}${keys.length}`).put(SIZE))))
        keys.push(`${prefix}${keys.length}`)
      return keys
    }
    let fillers = 0
    const overfill = async (goal: number): Promise<void> => {
      const state = '.'.repeat(500)
      while (share() < goal)
        await envs[0].items.repair(`filler${fillers++}`, {
          action: 'replace',
          overwrite: true,
          state,
        })
    }
    await world.sleep(3_000)
    const [item, ledger] = [(key: string) => items.get(key), (key: string) => ledgers.get(key)]
    return body({ world, hosts, notices, envs, item, ledger, share, fill, overfill })
  })
}
