import { AsyncLocalStorage } from 'node:async_hooks'
import t from 'tap'
import { Entity } from '../../../lib/entities/index.js'
import type { TracedCall, Tracing } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { Members, sleep } from '../members.js'

// A span is named by its path from the root of its trace.
const path = new AsyncLocalStorage<string>()
const spans: string[] = []
let isBroken = false
async function span<T>(
  parent: string,
  name: string,
  work: (own: string) => Promise<T>,
): Promise<T> {
  const own = `${parent} > ${name}`
  try {
    const result = await path.run(own, work, own)
    spans.push(own)
    return result
  } catch (error) {
    spans.push(`${own} failed`)
    throw error
  }
}
const isEntity = ({ topic }: TracedCall) => /^orders[. ]/.test(topic)
const tracing: Tracing = {
  outgoing(about, call) {
    return isEntity(about) ? span(path.getStore() ?? '', about.topic.slice(7), call) : call('')
  },
  incoming(about, context, handle) {
    if (!isEntity(about)) return handle()
    if (isBroken) throw new Error('the hook is broken')
    return span(context, 'owner', handle)
  },
}

const alarms: unknown[] = []
class Order extends Entity<any> {
  state = 0
  async place() {
    await sleep(10)
    await this.env.orders.get('stock').add()
    this.send<Order>(this.env.orders, 'mail').add()
    this.setAlarm(0)
  }
  add() {
    return ++this.state
  }
  refuse() {
    throw new Error('refused')
  }
  alarm() {
    alarms.push(path.getStore())
  }
}

t.test('one trace follows a call into its commit, its nested calls and its messages', async (t) => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const clusters = await Promise.all([0, 1, 2].map((i) => world.join(i, { tracing })))
    await world.sleep(2_000)
    const members = new Members(world, clusters)
    const [orders] = await members.open('orders', Order)
    await Promise.all(['a', 'b'].map((root) => path.run(root, () => orders.get('order').place())))
    await world.sleep(100)
    const below = ['', ' > owner', ' > owner > commit']
    const expected = [
      ...below.map((end) => `b > place${end}`),
      // One of these calls is nested, and the other is a message.
      ...[...below, ...below].map((end) => `b > place > owner > add${end}`),
    ]
    t.same(spans.filter((one) => one.startsWith('b')).sort(), expected.sort())
    t.same(new Set(alarms), new Set([' > owner']), 'an alarm does not join the trace of a call')

    spans.length = 0
    await t.rejects(orders.get('order').refuse(), { message: 'refused' })
    t.same(spans.sort(), [
      ' > refuse > owner > commit',
      ' > refuse > owner failed',
      ' > refuse failed',
    ])

    spans.length = 0
    let failures = 1
    members.intercept.commit = (real) =>
      failures-- > 0 ? Promise.reject(new Error('reset')) : real()
    await orders.get('order').add()
    t.ok(spans.includes(' > add > owner > commit failed'))

    await path.run('x'.repeat(2_000), () => orders.get('long').place())
    t.notMatch((await members.row('orders', 'long'))?.data, /xxx/, 'a long context is not stored')
    await world.sleep(100)
    isBroken = true
    await t.rejects(orders.get('order').add(), { message: 'the hook is broken' })
  })
})

t.test('a call is traced even if its key has no owner', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const members = new Members(world, [await world.join(0, { tracing })])
    const orders = members.openOn(0, 'orders', Order, { timeoutMs: 100, ring: { role: 'absent' } })
    spans.length = 0
    await t.rejects(orders.get('order').add(), { message: /no member hosts/ })
    t.same(spans, [' > add failed'])
  })
})
