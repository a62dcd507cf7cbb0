import t from 'tap'
import { runOperation } from '../../lib/entities/backups/index.js'
import { Entity, memoryStore } from '../../lib/entities/index.js'
import type { Cluster } from '../../lib/index.js'
import { FAMILIES } from '../../lib/observe/index.js'
import { FAULTS, FailingEntities } from '../support/failing-entities.js'
import { type Members, errorOf, keyOn, withMembers } from './members.js'

const [RECORD, , VERSION, ALARM, MESSAGE, TASK] = FAULTS

async function openShop({ clusters, world }: Members): Promise<FailingEntities> {
  const shop = new FailingEntities(clusters, (index, work) => world.node(index).run(work))
  await shop.start()
  return shop
}

function problemsOf(clusters: readonly Cluster[]): string[] {
  const troubles = clusters.flatMap((one) => one.status().troubles)
  return [...new Set(troubles.map(({ code, ring }) => `${code} ${ring}`))].toSorted()
}

/** Returns the sum of a metric of one type over all members. */
function metric(clusters: readonly Cluster[], name: string, type: string): number {
  const family = FAMILIES.find((one) => one.name === `gyre_entities_${name.replace('_count', '')}`)
  return clusters
    .flatMap((one) => family?.samples(one) ?? [])
    .filter(
      ({ labels, metricName = '_count' }) => labels.type === type && metricName.endsWith('_count'),
    )
    .reduce((sum, { value }) => sum + value, 0)
}

class Counter extends Entity {
  state = 0
  add(): number {
    return ++this.state
  }
  read(): number {
    return this.state
  }
  reject(): void {
    throw new Error('the card has expired')
  }
  repeat(): void {
    this.setAlarm(Date.now() + 100)
  }
  alarm(): void {
    this.repeat()
  }
}

t.test(
  'work that keeps failing is a problem that names the type, but no key or error',
  async (t) => {
    await withMembers(3, async (members, world) => {
      const { clusters } = members
      const shop = await openShop(members)
      await shop.fail()
      t.same(problemsOf(clusters), ['RECORDS_DAMAGED profiles'], 'the other work may still succeed')
      await world.sleep(10_000)
      for (const one of clusters) {
        const problems = one.status().troubles.map(({ code, ring }) => `${code} ${ring}`)
        t.same(problems.toSorted(), FAULTS.map(({ code, type }) => `${code} ${type}`).toSorted())
      }
      const troubles = clusters.flatMap((one) => one.status().troubles)
      const open = JSON.stringify([
        clusters.map((one) => [one.status(), FAMILIES.map(({ samples }) => samples(one))]),
        await Promise.all(FAULTS.map(({ type }) => runOperation(clusters[0], type, 'figures', {}))),
      ])
      for (const { type, key, code, alert, cause } of FAULTS) {
        const trouble = troubles.find((one) => one.code === code)
        t.match(trouble, { alert, urgent: true, message: `"${type}"` })
        t.notOk(open.includes(key) || open.includes(cause), key)
      }
      for (const name of ['alarms_total', 'alarms_failed_total', 'alarm_lateness_seconds_count'])
        t.equal(metric(clusters, name, ALARM.type), 4, name)
      t.equal(metric(clusters, 'alarms_retried_total', ALARM.type), 3)
      t.equal(metric(clusters, 'call_seconds_count', ALARM.type), 1, 'an alarm is not a call')
      for (const name of ['tasks_total', 'stuck_tasks'])
        t.equal(metric(clusters, name, TASK.type), 1)
      t.equal(metric(clusters, 'outbox_messages', MESSAGE.type), 1)
      t.ok(metric(clusters, 'outbox_age_seconds', MESSAGE.type) >= 10)
      t.ok(metric(clusters, 'messages_retried_total', MESSAGE.type) >= 3)
      t.ok(metric(clusters, 'commits_failed_total', 'carts') >= 3)

      shop.outages.clear()
      await world.sleep(100_000)
      t.same(problemsOf(clusters), ['RECORDS_DAMAGED profiles', 'STATE_TOO_NEW games'])
      t.equal(metric(clusters, 'messages_total', MESSAGE.type), 1)
      t.equal(metric(clusters, 'outbox_age_seconds', MESSAGE.type), 0)
    })
  },
)

t.test('an unusable record stops being a problem once it has been replaced', async (t) => {
  await withMembers(1, async (members, world) => {
    const { clusters } = members
    const shop = await openShop(members)
    await shop.fail()
    shop.outages.clear()
    // The cached rows expire in this time.
    await world.sleep(20 * 60_000)
    t.same(problemsOf(clusters), ['RECORDS_DAMAGED profiles', 'STATE_TOO_NEW games'])
    const data = '{"format":1,"version":1,"receipts":[],"state":{"items":[]}}'
    const request = { entities: [{ key: RECORD.key, data }], mode: 'overwrite' }
    await runOperation(clusters[0], RECORD.type, 'write', request)
    t.same(problemsOf(clusters), ['STATE_TOO_NEW games'], 'after an import')
    shop.store.rows(VERSION.type).set(VERSION.key, { etag: 'edited', data })
    t.equal(await shop.call(), 0)
    t.same(problemsOf(clusters), [], 'after an edit in the database')
  })
})

t.test('a type leaves room for the listeners of its ring', async (t) => {
  await withMembers(1, async (members) => {
    const [{ ring }] = await members.open('counters', Counter, { store: memoryStore() })
    t.ok(ring.listenerCount('closed') + 5 <= ring.getMaxListeners())
  })
})

t.test('a single rejected commit is a problem only if no success follows', async (t) => {
  await withMembers(1, async (members, world) => {
    const [counters] = await members.open('counters', Counter)
    const error = Object.assign(new Error('a constraint is violated'), { isPermanent: true })
    members.intercept.commit = () => Promise.reject(error)
    for (const key of 'ab') t.match(await errorOf(counters.get(key).add()), { code: 'BAD_STORE' })
    members.intercept = {}
    await world.sleep(20_000)
    t.same(problemsOf(members.clusters), [])
    await counters.get('a').add()
    await world.sleep(20_000)
    t.equal(metric(members.clusters, 'rejected_records', 'counters'), 1)
    // A commit can fail after its slot has moved, and only the new owner reports the entity.
    counters.ring.owns = () => false
    t.same(problemsOf(members.clusters), [])
  })
})

t.test('a commit is not a problem after a brief failure, although no write follows', async (t) => {
  await withMembers(1, async (members, world) => {
    const [counters] = await members.open('counters', Counter)
    let failures = 0
    members.intercept.commit = async (real) => {
      const result = await real()
      if (failures-- > 0) throw new Error('the connection was reset')
      return result
    }
    await counters.get('a').add()
    failures = 4
    t.equal(await counters.get('a').read(), 1)
    t.equal(metric(members.clusters, 'commits_failed_total', 'counters'), 4)
    await world.sleep(40_000)
    t.same(problemsOf(members.clusters), [])
  })
})

t.test('successful reads do not hide that the store rejects writes', async (t) => {
  await withMembers(1, async (members, world) => {
    const [counters] = await members.open('counters', Counter, { timeoutMs: 3_000 })
    members.intercept.commit = (real, _key, _etag, row) => {
      return row === undefined ? real() : Promise.reject(new Error('the disk is full'))
    }
    await errorOf(counters.get('a').add())
    await world.sleep(5_000)
    t.equal(await counters.get('a').read(), 0)
    t.same(problemsOf(members.clusters), ['COMMITS_REJECTED counters'])
  })
})

t.test('a delivered message is not a problem, although its sender was reloaded', async (t) => {
  await withMembers(1, async (members, world) => {
    const shop = await openShop(members)
    const sender = shop.types.orders.get(MESSAGE.key)
    shop.outages.add('warehouse')
    await sender.ship('teapot')
    await world.sleep(12_000)
    t.same(problemsOf(members.clusters), ['MESSAGES_STUCK orders'])
    shop.outages.clear()
    const rows = shop.store.rows(MESSAGE.type)
    rows.set(MESSAGE.key, { ...rows.get(MESSAGE.key)!, etag: 'edited' })
    await sender.add('tea')
    await world.sleep(3_000)
    t.same(problemsOf(members.clusters), [])
  })
})

t.test('a member without entities reports the problem for as long as it lasts', async (t) => {
  await withMembers(2, async (members, world) => {
    const [owner, outsider] = members.clusters
    const shop = new FailingEntities([owner], (index, work) => world.node(index).run(work))
    const after = async (ms: number): Promise<string[]> => {
      await world.sleep(ms)
      return problemsOf([outsider])
    }
    await shop.start()
    t.same([await after(20_000), owner.stats.broadcastsSent], [[], 0], 'a healthy type is silent')
    shop.outages.add('billing')
    await shop.types.invoices.get('a').bill()
    t.same(await after(8_000), ['ALARMS_FAILING invoices'])
    t.same(await after(60_000), ['ALARMS_FAILING invoices'])
    t.equal(owner.stats.broadcastsSent, 5)
    await shop.types.invoices.repair('a', { action: 'cancel', target: 'alarm' })
    t.same(await after(2_000), [], 'after a repair')

    await shop.types.invoices.get('a').bill()
    owner.broadcast = () => {
      throw new Error('the queue is full')
    }
    t.same(await after(8_000), [])
    Reflect.deleteProperty(owner, 'broadcast')
    t.same(await after(2_000), ['ALARMS_FAILING invoices'], 'a rejected broadcast is retried')
    await world.node(0).run(() => shop.types.invoices.close())
    t.same(await after(1_000), [], 'after the type has closed')
  })
})

t.test('an outage of the database is not also reported as rejected commits', async (t) => {
  await withMembers(1, async (members, world) => {
    const [counters] = await members.open('counters', Counter, { timeoutMs: 3_000 })
    await counters.get('a').add()
    const restore = world.storeTrouble.trouble([0], Infinity)
    for (let i = 0; i < 15; i++) await errorOf(counters.get('a').add())
    t.ok(metric(members.clusters, 'commits_failed_total', 'counters') > 0)
    t.same(problemsOf(members.clusters), ['DATABASE_UNREACHABLE counters'])
    restore()
    await world.sleep(15_000)
    t.same(problemsOf(members.clusters), [])
  })
})

t.test("methods' errors and a failover are not problems", async (t) => {
  await withMembers(3, async (members, world) => {
    const all = await members.open('counters', Counter)
    const stub = all[0].get(keyOn(all[2]))
    const codes = new Set<string>()
    await stub.repeat()
    for (let i = 0; i < 60; i++) {
      if (i === 10) world.kill(2)
      await Promise.all([errorOf(stub.reject()), stub.add(), world.sleep(1_000)])
      for (const problem of problemsOf(members.clusters.slice(0, 2))) codes.add(problem)
    }
    t.same(
      FAULTS.filter(({ code }) => codes.has(`${code} counters`)),
      [],
    )
  })
})

t.test('the notable keys come from all members, and are bounded', async (t) => {
  await withMembers(3, async (members, world) => {
    const shop = await openShop(members)
    const { invoices } = shop.types
    const read = (): Promise<any> => runOperation(members.clusters[1], 'invoices', 'notable', {})
    shop.outages.add('billing')
    for (let i = 0; i < 60; i++) await invoices.get(`k${i}`).bill()
    for (let i = 0; i < 20; i++) await invoices.get('busy').add('tea')
    await invoices.get('slow').wait(500)
    await invoices.get('large').add('x'.repeat(5_000))
    await errorOf(invoices.get('late').wait(5_000))
    await world.sleep(10_000)
    const [notable] = await Promise.all([read(), read()])
    t.match(notable, {
      busiest: { length: 10, 0: ['busy'] },
      slowest: { 0: ['late'], 1: ['slow'] },
      largest: { length: 10, 0: ['large'] },
      failing: { length: 11, 0: { kind: 'alarm', message: ALARM.cause }, 10: { key: 'late' } },
    })
    t.equal(metric(members.clusters, 'failing_alarms', 'invoices'), 60)
    await invoices.repair('large', { action: 'delete' })
    t.ok((await read()).largest[0][1] < 1_000, 'a deleted entity is no longer large')
  })
})

t.test('a member forgets the failures and sizes of the keys that it hands off', async (t) => {
  await withMembers(2, async (members, world) => {
    const all = await members.open('counters', Counter)
    const stub = all[0].get(keyOn(all[1]))
    const read = (): Promise<any> => runOperation(members.clusters[0], 'counters', 'notable', {})
    await Promise.all([stub.add(), errorOf(stub.reject())])
    t.match(await read(), { largest: { length: 1 }, failing: { length: 1 } })
    for (const weight of [0, 1]) {
      members.clusters[1].setTraits({ weight })
      await world.sleep(5_000)
    }
    t.match(await read(), { largest: { length: 0 }, failing: { length: 0 } })
  })
})

t.test(
  'a member that cannot report its figures is listed, and hides no other member',
  async (t) => {
    await withMembers(3, async (members, world) => {
      const [first, second, third] = members.clusters
      const all = await members.open('counters', Counter)
      const read = (type: string): Promise<any> => runOperation(first, type, 'figures', {})
      await all[1].get('a').add()
      // The member has no handler for the topic.
      all[2].ring.peers.handle('entities.figures', () => new Uint8Array(0))()
      await world.sleep(1_000)
      const figures = await read('counters')
      t.match(figures, { silent: [third.id], members: { length: 2 } })
      t.match(figures.members[1], {
        member: second.id,
        counters: { calls: 1 },
        troubles: { length: 0 },
      })
      members.openOn(0, 'others', Counter)
      t.match(
        await read('others'),
        { members: [{ troubles: { length: 0 } }] },
        'a type that has just opened',
      )
    })
  },
)
