import t from 'tap'
import { rounds } from '../../../support/rounds.js'
import { readSlowly } from '../../../support/slow-reader.js'
import { errorOf } from '../../members.js'
import { LIMIT, SIZE, type Shop, withShop } from './full-shop.js'

// A store stays full for a minute under every kind of call. The clients follow the guide, and retry
// whatever has `hadNoEffect`. A ledger in a database and a list of notices are the ground truth.

const [STEPS, STEP_MS] = [1_200, 50]
const SLEEPERS = 12

class Run {
  readonly counts = { reads: 0, read: 0, deletions: 0, deleted: 0, retries: 0, unknown: 0, full: 0 }
  readonly problems: string[] = []
  /** The highest share of its limit that a host has used, for stored data and everything else. */
  peak = 0
  private readonly shop: Shop
  private readonly keys: string[]
  private readonly pending: Promise<unknown>[] = []
  /** Whether each purchase has succeeded, has certainly had no effect, or is unknown. */
  private readonly purchases = new Map<string, boolean | undefined>()
  /** The lengths that each entity may have after an append and its safe retries. */
  private readonly appends = new Map<string, number[]>()

  constructor(shop: Shop, keys: string[]) {
    this.shop = shop
    this.keys = keys
  }

  step(n: number): void {
    const { item, ledger, envs, hosts, world } = this.shop
    const { keys, pending } = this
    // The second half of the keys is deleted, so only the first half is read.
    const old = keys[Math.floor(Math.random() * 50)]
    const [own, other] = [pick([old, `new${n}`]), pick([keys[50], `other${n}`])]
    const calls = [
      () => item(`put${n}`).put(pick([200, SIZE])),
      () => item(own).fail(),
      () => item(own).after(other, 'read', pick(['read', 'fail'])),
      () =>
        item(`new${n}`).after(`other${n}`, pick(['read', 'put', 'fail']), pick(['put', 'read'])),
      () => ledger(`relay${n % 8}`).relay(`other${n}`, pick(['read', 'add']), 200),
      () => this.buy(`order${n}`, own === old),
      () => this.notify(`notice${n}`, () => item(`notice${n}`).notify(`notice${n}`)),
      () => this.notify(`beside${n}`, () => item(`beside${n}`).notifyBeside(other)),
      () => this.append(`append${n}`),
    ]
    pending.push(errorOf(pick(calls)()), this.read(old))
    if (n % 40 === 0)
      pending.push(this.delete(pick([true, true, false]) ? keys.pop()! : `absent${n}`))
    if (n % 60 === 0) pending.push(errorOf(ledger('sender').post(`to${n}`, 'buy', `sent${n}`)))
    if (n % 300 === 0)
      for (const key of keys.slice(0, 50)) pending.push(errorOf(envs.at(-1)!.items.get(key).read()))
    const running = hosts.filter((_, index) => world.node(index).up).map(({ memory }) => memory)
    this.peak = Math.max(this.peak, ...running.map(({ usedBytes }) => usedBytes / LIMIT))
    this.counts.full += Number(running.some(({ storedBytes }) => storedBytes >= 0.99 * LIMIT))
  }

  /** Frees the store, and compares what has happened with what the clients were told. */
  async audit(): Promise<void> {
    const { item, ledger, world } = this.shop
    await Promise.all(this.pending)
    for (const key of this.keys) {
      if ((await item(key).read()).length !== SIZE) this.problems.push(`${key} has changed`)
      await item(key).remove()
    }
    await world.sleep(100_000)
    for (let n = 0; n < SLEEPERS; n++) this.purchases.set(`order-of-sleeper${n}`, true)
    for (let n = 0; n < STEPS; n += 60) this.purchases.set(`sent${n}`, true)
    for (const [id, allowed] of this.appends) {
      if (!allowed.includes(await item(id).count())) this.problems.push(`${id} is not ${allowed}`)
    }
    for (const [id, hasSucceeded] of this.purchases) {
      const effects = [await ledger(id).count(), (await item(id).read()).length / 200]
      const allowed = hasSucceeded === undefined ? [0, 1] : [Number(hasSucceeded)]
      if (!effects.every((count) => allowed.includes(count)))
        this.problems.push(`${id} has the effects ${effects}, and its success is ${hasSucceeded}`)
    }
  }

  private async read(key: string): Promise<void> {
    this.counts.reads++
    const state = await this.shop
      .item(key)
      .read()
      .catch(() => '')
    this.counts.read += Number(state.length === SIZE)
  }

  private async delete(key: string): Promise<void> {
    this.counts.deletions++
    const stub = this.shop.item(key)
    const order = key.startsWith('absent') ? undefined : pick([undefined, 'before', 'after'])
    const error = await errorOf(order ? stub.close(order, this.keys[0], 'count') : stub.remove())
    this.counts.deleted += Number(error === undefined)
  }

  /** Resolves with the error of the last attempt. */
  private async retry(attempt: () => Promise<unknown>): Promise<any> {
    for (let left = 3; ; left--) {
      const error = await errorOf(attempt())
      if (error && !error.hadNoEffect) this.counts.unknown++
      if (!error?.hadNoEffect || left === 0) return error
      this.counts.retries++
      await this.shop.world.sleep(1_000)
    }
  }

  private async buy(id: string, isOwn: boolean): Promise<void> {
    const error = await this.retry(() => this.shop.item(isOwn ? id : `buyer-${id}`).buy(id, isOwn))
    if (error === undefined) this.purchases.set(id, true)
    else this.purchases.set(id, error.hadNoEffect ? false : undefined)
  }

  private async append(id: string): Promise<void> {
    const error = await this.retry(() => this.shop.item(id).add(200))
    this.appends.set(id, error === undefined ? [200] : error.hadNoEffect ? [0] : [0, 200])
  }

  private async notify(id: string, call: () => Promise<unknown>): Promise<void> {
    const { notices } = this.shop
    await this.retry(async () => {
      const error = await errorOf(call())
      if (error?.hadNoEffect && notices.includes(id)) this.problems.push(`${id} was sent`)
      if (error) throw error
    })
  }
}

function pick<T>(choices: readonly T[]): T {
  return choices[Math.floor(Math.random() * choices.length)]
}

for (let seed = 1; seed <= rounds(30, 2); seed++) {
  const hosts = 2 + (seed % 3)
  const options = {
    maxTurns: [10, 1, 3, undefined][seed % 4],
    maxWaitMs: seed % 5 ? 1_000 : undefined,
  }
  const kills = hosts > 2 && seed % 2 === 1
  t.test(`a full store stays full and usable (seed ${seed})`, async (t) => {
    await withShop({ hosts, seed, ...options }, async (shop) => {
      const { world, item, fill } = shop
      for (let n = 0; n < SLEEPERS; n++) await item(`sleeper${n}`).remind(10_000 + 4_000 * n)
      const run = new Run(shop, await fill())
      const speedUp = readSlowly(`node-${hosts + 1}`, 500)
      t.teardown(speedUp)
      for (let n = 0; n < STEPS; n++) {
        if (kills && n === 3 * seed + 400) world.kill(0)
        run.step(n)
        await world.sleep(STEP_MS)
      }
      speedUp()
      await run.audit()
      const { reads, read, deletions, deleted, retries, unknown, full } = run.counts
      t.same(run.problems, [])
      t.ok(run.peak <= 1.1, `a host has used ${run.peak.toFixed(3)} of its limit`)
      t.ok(read >= 0.95 * reads, `${read} of ${reads} reads have succeeded`)
      t.ok(deleted >= 0.95 * deletions, `${deleted} of ${deletions} deletions have succeeded`)
      t.ok(full >= 0.9 * STEPS, `the store was full in ${full} of ${STEPS} steps`)
      t.ok(retries > 0 && unknown > 0, `${retries} retries were safe, and ${unknown} were not`)
    })
  })
}
