import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { SHARED_KEYS, loadBuild } from '../../bench/entities/build.js'
import { SharedStore } from '../support/accounts.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

// A failed task of this build renews its call ids, on owners of both releases.

t.test(`${nameOf(PREVIOUS_RELEASE)} renews ids, and finds the renewed ids`, async (t) => {
  const [store, seeds, runs] = [new SharedStore(), [] as string[], [] as string[]]
  const join = async (folder: string) => {
    const gyre = await loadBuild(folder)
    class Wallet extends gyre.Entity {
      state = 0
      bill = new gyre.EntityTask(this, 'bill', async (_: unknown, key: string) => {
        await wallets.get(key, { callId: 'bill' }).charge()
        throw new Error('down')
      })
      start(key: string): void {
        this.bill.start(key)
      }
      charge(): number {
        runs.push(this.key)
        return ++this.state
      }
    }
    const options = { bind: '127.0.0.1:0', keys: SHARED_KEYS, seeds: [...seeds] }
    const cluster = await gyre.joinCluster(options)
    t.teardown(() => cluster.close())
    cluster.on('fault', () => {})
    seeds.push(cluster.self.endpoint)
    const wallets = gyre.entities(cluster, 'wallets', Wallet, { store, ring: { slots: 16 } })
    return { cluster, wallets }
  }
  const [old, current] = [await join(built(PREVIOUS_RELEASE)), await join(process.cwd())]
  await until(() => [old, current].every(({ wallets }) => wallets.ring.owned.length > 0))
  await Promise.all([old, current].map(({ wallets }) => wallets.ring.settled()))
  const keyOn = ({ wallets }: any, prefix: string): string => {
    for (let at = 0; ; at++) if (wallets.ring.owns(`${prefix}${at}`)) return `${prefix}${at}`
  }
  const keys = [keyOn(old, 'old'), keyOn(current, 'new')]
  const billers = keys.map((key) => keyOn(current, `biller-${key}-`))
  const keptBy = async (key: string) => (await old.wallets.inspect(key)).failedTasks?.length === 1
  for (const [at, key] of keys.entries()) {
    await current.wallets.get(billers[at]).start(key)
    await until(() => keptBy(billers[at]))
  }
  const dataOf = (key: string): string => store.rows('wallets').get(key).data
  t.same(
    billers.map((key) => Number(/"idsAt":(\d+)/.exec(dataOf(key))[1]) > Date.now()),
    [true, true],
    'the ids on both owners have been renewed',
  )
  await current.cluster.leave()
  t.same(await Promise.all(billers.map(keptBy)), [true, true])
  for (const key of keys) t.equal(await old.wallets.get(key, { callId: 'bill' }).charge(), 1)
  t.same(runs, keys)
})
