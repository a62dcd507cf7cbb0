import t from 'tap'
import { type Entities, Entity, EntityTask } from '../../../lib/entities/index.js'
import { never, sleep, withMembers } from '../members.js'

// An attempt that is in flight during a repair ends afterwards, and must not report a failure then.

let attempts = 0

function hang(): Promise<unknown> {
  attempts++
  return never()
}

class Order extends Entity<Record<string, Entities<Order>>> {
  state = {}
  shipping = new EntityTask(this, 'shipping', () => {}, hang)

  start(target: string): void {
    if (target === 'messages') this.send(this.env.orders, 'warehouse').reserve()
    else if (target === 'alarm') this.setAlarm(Date.now())
    else this.shipping.start()
  }

  async reserve(): Promise<void> {
    await hang()
  }

  async alarm(): Promise<void> {
    await hang()
  }
}

for (const target of ['messages', 'alarm', 'tasks']) {
  for (const repair of [{ action: 'cancel', target }, { action: 'delete' }] as const) {
    t.test(`"${repair.action}" during an attempt leaves no failure (${target})`, async (t) => {
      await withMembers(2, async (members) => {
        const [orders] = await members.open('orders', Order, { timeoutMs: 1_000 })
        await orders.get('ann').start(target)
        await sleep(20_000)
        t.ok((await orders.inspect('ann')).lastErrors.length > 0, 'the work is failing')
        const earlier = attempts
        const hasStarted = () => attempts > earlier
        while (!hasStarted()) await sleep(100)
        t.same(await orders.repair('ann', repair), { changed: true })
        await sleep(5_000)
        t.same((await orders.inspect('ann')).lastErrors, [])
      })
    })
  }
}
