import { join } from 'node:path'
import t, { type Test } from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { withMessage } from '../../lib/entities/records/dropped-messages.js'
import { emptyRecord, rowOf } from '../../lib/entities/records/entity-record.js'
import { SharedStore } from '../support/accounts.js'
import { until } from '../support/until.js'
import { built } from './releases.js'

/** The last release that does not keep dropped messages. */
const RELEASE = '34b5332'
const RESEND = { action: 'resend', target: 'all' }
const KEYS = ['with state', 'without state']

/** Only the first member throws, so any later delivery would change a balance. */
async function start(t: Test, folder: string, store: object, isFirst = false) {
  const gyre = await loadBuild(folder)
  class Account extends gyre.Entity {
    state = 0
    pay(to: string): void {
      ;(this as any).send(accounts, to).deposit(100)
    }
    deposit(amount: number): number {
      if (isFirst && amount === 100) throw new Error('down')
      return (this.state += amount)
    }
  }
  const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0' })
  const faults: unknown[] = []
  cluster.on('fault', (error: unknown) => faults.push(error))
  t.teardown(() => cluster.close())
  const accounts = gyre.entities(cluster, 'accounts', Account, { store, ring: { slots: 4 } })
  await until(() => cluster.readiness().ready && accounts.ring.owned.length > 0)
  const deposit = (amount: number) =>
    Promise.all(KEYS.map((key) => accounts.get(key).deposit(amount)))
  return { gyre, cluster, accounts, faults, deposit }
}

await t.test(`${RELEASE} soon stops polling an idle entity with a dropped message`, async (t) => {
  const { simulate, Entity, entities } = await loadBuild(built(RELEASE), ['./sim', './entities'])
  class Account extends Entity {
    state = 0
    deposit(): void {
      this.state++
    }
  }
  await simulate({ nodes: 1, seed: 1 }, async (world: any) => {
    const [[cluster], store] = [await world.joinAll(), new SharedStore()]
    const dropped = withMessage(
      undefined,
      'id',
      { method: 'deposit', args: [], error: 'down' },
      Date.now(),
    )
    store.rows('accounts').set('bob', rowOf({ ...emptyRecord(), dropped }, 'etag')!)
    world.node(0).run(() => entities(cluster, 'accounts', Account, { store }))
    await new Promise((resolve) => setTimeout(resolve, 90_000))
    t.match(store.rows('accounts').get('bob'), { wakeAt: dropped.expiresAt, data: /"down"/ })
  })
})

t.test(`${RELEASE} serves entities with dropped messages, and delivers none`, async (t) => {
  const file = join(t.testdir(), 'accounts.jsonl')
  const store = new SharedStore()
  const now = await start(t, process.cwd(), store, true)
  await now.accounts.get(KEYS[0]).deposit(5)
  for (const key of KEYS) {
    await now.accounts.get('ann').pay(key)
    await until(async () => (await now.accounts.inspect(key)).dropped !== undefined)
  }
  await until(async () => (await now.accounts.inspect('ann')).outbox.length === 0)
  await now.gyre.exportEntities(now.cluster, 'accounts', file)

  await now.cluster.leave()
  const old = await start(t, built(RELEASE), store)
  t.same(await old.deposit(1), [6, 1])
  t.match(await old.gyre.importEntities(old.cluster, file, { overwrite: true }), [{ imported: 3 }])
  t.same([await old.deposit(2), old.faults], [[7, 2], []])

  await old.cluster.leave()
  const again = await start(t, process.cwd(), store)
  t.same(await again.deposit(0), [7, 2])
  for (const key of KEYS) t.same(await again.accounts.repair(key, RESEND), { changed: true })
  await until(async () => `${await again.deposit(0)}` === '107,102')
})
