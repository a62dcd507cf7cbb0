import t from 'tap'
import { Entity } from '../../../lib/entities/index.js'
import { type Members, errorOf, sleep, withMembers } from '../members.js'

const runs: string[] = []
class Invoice extends Entity<any> {
  state: string[] = []
  add(text: string) {
    runs.push(text)
    return this.state.push(text)
  }
  announce(text: string) {
    this.broadcast(text)
    this.add(text)
  }
  take() {
    return this.state.pop()
  }
  post(text: string) {
    this.send<Invoice>(this.env.invoices, 'receiver').add(text.toUpperCase())
  }
  remindIn(ms: number) {
    this.setAlarm(Date.now() + ms)
  }
  alarm() {
    this.add('alarm')
  }
  remove() {
    this.destroy()
  }
}
const count = (text: string): number => runs.filter((one) => one === text).length
t.beforeEach(() => void (runs.length = 0))

function rejectRows(members: Members, pattern: RegExp, isPermanent: boolean): void {
  members.intercept.commit = (real, _key, _etag, row) => {
    if (!pattern.test(row?.data.split(',"state":')[1] ?? '')) return real()
    return Promise.reject(Object.assign(new Error('no space left'), { isPermanent }))
  }
}

t.test(
  'while commits fail, methods run at most ten times in 30 s, and a fault is emitted',
  async (t) => {
    await withMembers(1, async (members, world) => {
      const [invoices] = await members.open('invoices', Invoice)
      await invoices.get('a').remindIn(100)
      rejectRows(members, /./, false)
      members.intercept.load = (real) => sleep(300).then(real)
      await t.rejects(invoices.get('b').add('call'), { code: 'DEADLINE', message: /no space left/ })
      t.ok(count('call') <= 10 && count('call') > 5)
      t.ok(count('alarm') <= 10 && count('alarm') > 3)
      t.match(members.faults, [
        { message: /cannot be committed: .*no space/ },
        { message: /"a"\) cannot run/ },
      ])
      members.intercept = {}
      await world.sleep(60_000)
      t.equal(await invoices.get('a').take(), 'alarm')
    })
  },
)

t.test('a permanent rejection promptly fails only the call that has caused it', async (t) => {
  await withMembers(1, async (members, world) => {
    const [invoices] = await members.open('invoices', Invoice)
    rejectRows(members, /BAD/, true)
    await t.rejects(invoices.get('a').add('BAD'), { code: 'BAD_STORE', message: /no space left/ })
    t.same([count('BAD'), members.faults.length], [1, 1])
    const errors = await Promise.all(
      ['1', 'BAD', '2'].map((text) => errorOf(invoices.get('a').add(text))),
    )
    t.same(
      errors.map((error) => error?.code),
      [undefined, 'BAD_STORE', undefined],
    )
    await t.rejects(invoices.get('a').announce('BAD'), { code: 'BAD_STORE' })
    t.equal(await invoices.get('a').add('3'), 3)
    await invoices.get('a').post('bad')
    await world.sleep(5_000)
    members.intercept = {}
    await world.sleep(10_000)
    t.equal(await invoices.get('receiver').take(), 'BAD', 'a rejected message is retried')
  })
})

t.test('a call that waits only for a load does not blame earlier calls', async (t) => {
  await withMembers(1, async (members) => {
    const [invoices] = await members.open('invoices', Invoice, { timeoutMs: 900 })
    const refuse = members.clusters[0].ring('invoices').peers
    const enter = refuse.enter.bind(refuse)
    refuse.enter = (key, run) => void sleep(500).then(() => enter(key, run))
    await t.rejects(invoices.get('a').add('late'), { message: /the entity is slow to load/ })
  })
})

t.test('an entity that cannot run is reported, and is retried slowly', async (t) => {
  await withMembers(1, async (members, world) => {
    const [invoices] = await members.open('invoices', Invoice)
    await members.put(
      'invoices',
      'newer',
      '{"format":1,"version":2,"receipts":[],"alarm":{"at":1},"state":[]}',
      1,
    )
    await members.put('invoices', 'damaged', '{', 1)
    let loads = 0
    members.intercept.load = (real) => (loads++, real())
    await t.rejects(invoices.get('damaged').add('a'), { message: /record cannot be read/ })
    t.ok(loads < 100)
    const reported = members.faults.map(({ message }) => message).join('\n')
    t.match(reported, /"newer"\) cannot run: .*version 2/)
    t.match(reported, /"damaged"\) cannot run: .*record/)
    await members.put('invoices', 'damaged', '{')
    await world.sleep(200_000)
  })
})

t.test('results with text are erased after they expire, without repeated commits', async (t) => {
  await withMembers(1, async (members, world) => {
    const [invoices] = await members.open('invoices', Invoice)
    await invoices.get('note').add('secret')
    await invoices.get('note').take()
    await invoices.get('number').add('a')
    t.equal((await members.row('invoices', 'number'))?.wakeAt, undefined)
    await invoices.get('gone').add('a')
    await invoices.get('gone').remove()
    let commits = 0
    members.intercept.commit = (real) => (commits++, real())
    world.stepClock(0, 1_300)
    await world.sleep(70_000)
    t.notMatch((await members.row('invoices', 'note'))?.data, /secret/)
    t.equal(await members.row('invoices', 'gone'), undefined)
    t.ok(commits <= 6, 'the records are left alone during the grace period')
  })
})
