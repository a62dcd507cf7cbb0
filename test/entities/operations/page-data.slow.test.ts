import t from 'tap'
import { runOperation } from '../../../lib/entities/backups/index.js'
import { Order, outages } from '../../support/orders.js'
import { keyOn, never, sleep, withMembers } from '../members.js'

// Tests the data that the status page shows about entities.

t.afterEach(() => outages.clear())

t.test('every member dates a problem from its oldest failure', async (t) => {
  await withMembers(3, async (members) => {
    const [first, second] = await members.open('orders', Order)
    const ages = () =>
      members.clusters.map((one) => Math.round(one.status().troubles[0].sinceMs / 1_000))
    outages.add('billing')
    await first.get(keyOn(first)).bill()
    await sleep(10_000)
    await first.get(keyOn(second)).bill()
    await sleep(15_000)
    t.same(ages(), [25, 25, 25])
    await first.repair(keyOn(first), { action: 'cancel', target: 'alarm' })
    await sleep(3_000)
    t.same(ages(), [18, 18, 18])
  })
})

t.test('an error names where it was thrown, and a log shows its end', async (t) => {
  await withMembers(1, async (members) => {
    const [orders] = await members.open('orders', Order)
    const inspect = (): Promise<any> =>
      runOperation(members.clusters[0], 'orders', 'inspect', { key: 'a', logEnds: true })
    const end = async () => (await inspect()).logEnds.history
    outages.add('billing')
    await Promise.all([orders.get('a').bill(), orders.get('a').print()])
    await sleep(500)
    t.match((await inspect()).lastErrors.map(({ stack }: Error) => stack).sort(), [
      /^at Order.alarm .*orders.ts:\d+/,
      /^at .*printLabel .*orders.ts:\d+/,
    ])

    await orders.get('a').note(...'abcdefghijkl')
    t.same(await end(), { entries: [...'cdefghijkl'].map((letter) => `"${letter}"`) })
    await orders.get('a').note('x'.repeat(9_000), 'z')
    await sleep(1_000)
    t.match((await end()).entries, { length: 10, 0: '"e"', 8: /^"x{499}…$/, 9: '"z"' })
    t.notOk('logEnds' in (await orders.inspect('a')))
    members.intercept.load = (real, key) => (key === 'a' ? real() : never())
    t.same(await end(), { entries: ['"z"'], error: 'the store did not respond in time' })
  })
})

t.test("a host's figures include the calls of members that host nothing", async (t) => {
  await withMembers(3, async (members) => {
    const calls = async (): Promise<number[]> => {
      const figures: any = await runOperation(members.clusters[0], 'orders', 'figures', {})
      t.same(figures.silent, [])
      return figures.members.map(({ counters }: any) => counters.calls)
    }
    await members.openOn(0, 'orders', Order).ring.settled()
    await members.openOn(1, 'orders', Order, { host: false }).get('a').add('tea')
    t.same(await calls(), [0, 1])
    members.openOn(2, 'orders', Order, { host: false })
    t.same(await calls(), [0, 1], 'a member without the type is not requested every time')
    await sleep(30_000)
    t.equal((await calls()).length, 3)
  })
})
