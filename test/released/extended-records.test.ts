import { randomBytes } from 'node:crypto'
import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { SharedStore } from '../support/accounts.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

const release = nameOf(PREVIOUS_RELEASE)

t.test(`${release} serves and rewrites the records that have optional members`, async (t) => {
  const store = new SharedStore()
  const mailed: string[] = []
  let isDown = true
  const mail = (text: string): void => {
    if (isDown) throw new Error('the mail server is down')
    mailed.push(text)
  }
  const start = async (folder: string) => {
    const gyre = await loadBuild(folder)
    class Order extends gyre.Entity {
      state: { count: number; coupon?: string } = { count: 0, coupon: 'welcome' }
      job = new gyre.EntityTask(this, 'job', (_: unknown, text: string) => mail(text))
      add(): object {
        this.state.count++
        return this.state
      }
      read(): object {
        return this.state
      }
      redeem(): void {
        delete this.state.coupon
      }
      begin(): void {
        this.job.start('task')
        this.send(orders, this.key).notify('message')
        this.setAlarm(Date.now())
      }
      notify(text: string): void {
        mail(text)
      }
      async alarm(): Promise<void> {
        await orders.get('wallet').read()
        await orders.get('wallet').add()
        mail('alarm')
      }
    }
    const keys = [randomBytes(32).toString('base64')]
    const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', keys })
    t.teardown(() => cluster.close())
    cluster.on('fault', () => {})
    const orders = gyre.entities(cluster, 'orders', Order, { store, ring: { slots: 4 } })
    return { cluster, orders }
  }
  const dataOf = (key: string): string => store.rows('orders').get(key)!.data

  let { cluster, orders } = await start(process.cwd())
  for (const key of ['read', 'written']) await orders.get(key).redeem()
  await orders.get('work').begin()
  const extensions = ['"removed"', '"changed"', '"dropped:"', '"tasks:failed:job"']
  await until(() => extensions.every((text) => dataOf('work').includes(text)))
  await cluster.leave()

  isDown = false
  ;({ cluster, orders } = await start(built(PREVIOUS_RELEASE)))
  t.strictSame(await orders.get('read').read(), { count: 0 })
  t.strictSame(await orders.get('written').add(), { count: 1 })
  await orders.repair('work', { action: 'resend', target: 'all' })
  await orders.tasks.retry()
  await orders.repair('work', { action: 'retry' })
  await until(() => new Set(mailed).size === 3)
  await cluster.leave()

  ;({ orders } = await start(process.cwd()))
  t.strictSame(await orders.get('read').read(), { count: 0 })
  t.strictSame(await orders.get('work').read(), { count: 0, coupon: 'welcome' })
  t.strictSame(await orders.get('written').read(), { count: 1 })
})
