import t from 'tap'
import { Entity, EntityTask } from '../../../lib/entities/index.js'
import { CodeFigures } from '../../../lib/entities/reports/code-figures.js'
import { runOperation } from '../../../lib/entities/backups/index.js'
import { exportMetrics } from '../../../lib/observe/index.js'
import { errorOf, never, sleep, withMembers } from '../members.js'

class Cart extends Entity {
  state = 0
  mail = new EntityTask(
    this,
    'mail',
    async (_context: unknown, fails: boolean) => {
      await sleep(2_000)
      if (fails) throw new Error('bounced')
    },
    () => {},
  )
  add_item() {
    this.state++
  }
  async checkout(ms: number) {
    await (ms > 0 ? sleep(ms) : never())
  }
  refuse() {
    throw new Error('refused')
  }
  notify(fails: boolean) {
    this.mail.start(fails)
    this.setAlarm(0)
  }
  alarm() {}
}

t.test('the metrics have figures for each method and task that the class declares', async (t) => {
  await withMembers(1, async (members, world) => {
    const [carts] = await members.open('carts', Cart, { timeoutMs: 1_000 })
    const ann = carts.get('ann')
    await Promise.all([ann.checkout(300), ann.add_item(), ann.add_item(), errorOf(ann.refuse())])
    await errorOf(carts.get('stuck').checkout(0))
    await Promise.all([carts.get('bob').notify(false), carts.get('eve').notify(true)])
    const ended = { id: 'a', args: [], startedAt: 1, attempt: 1, outcome: { status: 'stopped' } }
    const record = { format: 2, version: 1, receipts: [], tasks: { removed: [ended] }, state: 0 }
    await members.put('carts', 'old', JSON.stringify(record), 0)
    await carts.get('old').add_item()
    await world.sleep(3_000)

    const text = await exportMetrics(members.clusters[0]).metrics()
    const valuesOf = (metric: string) => {
      const pattern = new RegExp(`^gyre_entities_${metric}{.*type="carts",\\w+="(.*)"} (.*)`, 'gm')
      return Object.fromEntries([...text.matchAll(pattern)].map(([, name, n]) => [name, Number(n)]))
    }
    const calls = { checkout: 2, add_item: 3, refuse: 1, notify: 2, alarm: 2, 'mail.onEnd': 2 }
    t.same(valuesOf('method_calls_total'), calls)
    t.match(valuesOf('method_failures_total'), { checkout: 1, add_item: 0, refuse: 1 })
    const { checkout, add_item: adding } = valuesOf('method_seconds_sum')
    t.same([checkout.toFixed(1), adding], ['1.3', 0], 'waits do not count')
    t.same(
      ['runs_total', 'failures_total', 'seconds_sum'].map((end) => valuesOf(`task_${end}`)),
      [{ mail: 2 }, { mail: 1 }, { mail: 4 }],
    )
    t.notMatch(text, 'adapter="entities"')
  })
})

t.test('a slow key names the method that was slow, not one that waited for it', async (t) => {
  await withMembers(2, async (members) => {
    const [carts] = await members.open('carts', Cart)
    members.intercept.commit = (real, _key, _etag, row) => (row ? sleep(50).then(real) : real())
    await Promise.all([carts.get('ann').checkout(300), carts.get('ann').add_item()])
    await carts.get('bob').add_item()
    t.match(await runOperation(members.clusters[1], 'carts', 'notable', {}), {
      slowestMethods: [
        ['ann', 'checkout'],
        ['bob', 'add_item'],
      ],
    })
  })
})

t.test('the number of names is limited', async (t) => {
  const figures = new CodeFigures('task')
  for (let at = 0; at < 300; at++) figures.add(`task ${at}`, 1, false)
  t.equal(figures.report().length, 256)
})
