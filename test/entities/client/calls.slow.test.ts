import t from 'tap'
import { PASS } from '../../../sim/network/packet.js'
import { openTypes } from '../../../lib/entities/entity-type.js'
import { Entity, type EntityStore } from '../../../lib/entities/index.js'
import { type Interceptors, errorOf, keyOn, never, sleep, withMembers } from '../members.js'

class List extends Entity<{ id: number }> {
  state = { items: [] as unknown[] }
  add(item: unknown) {
    return this.state.items.push(item)
  }
  async addSlowly(item: unknown, ms: number) {
    const before = this.state.items
    await sleep(ms)
    this.state.items = [...before, item]
    return this.state.items.length
  }
  read() {
    return this.state.items
  }
  where() {
    return [this.key, this.env.id]
  }
}

t.test('any member calls an entity, which runs on the owner of its key', async (t) => {
  await withMembers(3, async (members) => {
    const lists = await members.open('lists', List)
    const key = keyOn(lists[1])
    for (const [i, list] of lists.entries()) {
      const count: number = await list.get(key).add(i)
      t.equal(count, i + 1)
      t.same(await list.get(key).where(), [key, 1])
    }
    t.same(await lists[0].get(key).read(), [0, 1, 2])
    t.same(await lists[0].get('other').read(), [])
    t.equal(await members.row('lists', 'other'), undefined, 'a read stores nothing')
    t.same([members.writes, members.faults], [3, []])
  })
})

t.test('calls to one key run one at a time, and their commits are merged', async (t) => {
  await withMembers(2, async (members) => {
    const lists = await members.open('lists', List)
    const stub = lists[0].get(keyOn(lists[1]))
    const numbers = Array.from({ length: 100 }, (_, i) => i)
    await Promise.all(numbers.map((i) => stub.add(i)))
    t.equal(members.writes, 1)
    await Promise.all([stub.addSlowly('a', 50), stub.addSlowly('b', 5), stub.add('c')])
    t.same(await stub.read(), [...numbers, 'a', 'b', 'c'])
  })
})

t.test('no call fails, is lost or is applied twice when members are killed', async (t) => {
  await withMembers(4, async (members, world) => {
    const lists = await members.open('lists', List)
    const keys = lists.map((list) => keyOn(list))
    const load = keys.map(async (key) => {
      for (let i = 0; i < 60; i++) {
        if ((await lists[0].get(key).add(i)) !== i + 1) t.fail(`call ${i} to ${key}`)
      }
    })
    // The owner dies after the store has accepted a commit, but before it can respond.
    members.intercept.commit = async (real, key, _etag, row) => {
      const index = keys.indexOf(key)
      const isCommitted = await real()
      if (index < 2 || !world.node(index).up || !row?.data.includes(`${index}0]}`))
        return isCommitted
      world.kill(index)
      return never()
    }
    await Promise.all(load)
    t.same([world.node(2).up, world.node(3).up], [false, false])
    for (const key of keys) t.equal((await lists[1].get(key).read()).length, 60)
    t.equal(await errorOf(lists[0].get('x').read()), undefined)
  })
})

t.test(
  'no call fails during a rolling restart, including calls of the leaving member',
  async (t) => {
    await withMembers(3, async (members, world) => {
      const lists = await members.open('lists', List)
      const keys = lists.map((list) => keyOn(list))
      const acknowledged: string[] = []
      const load = async (index: number, key: string): Promise<unknown> => {
        for (let i = 0; ; i++) {
          const error = await errorOf(lists[index].get(key).addSlowly(`${index}.${key}.${i}`, 20))
          if (error !== undefined) return error.message
          acknowledged.push(`${index}.${key}.${i}`)
        }
      }
      for (const index of [0, 1]) {
        const ended = Promise.all(keys.map((key) => load(index, key)))
        await world.sleep(100)
        await (index === 0 ? members.clusters[0].leave() : lists[1].close())
        for (const message of await ended)
          t.match(message, /was not sent, because this member has left/)
      }
      const stored = await Promise.all(keys.map((key) => lists[2].get(key).read()))
      t.same(stored.flat().toSorted(), acknowledged.toSorted())
      const reopened = members.openOn(1, 'lists', List)
      t.same(await reopened.get(keys[0]).read(), stored[0])
      t.same(members.faults, [])
    })
  },
)

t.test(
  'the calls of the last host wait briefly for a member that it does not know yet',
  async (t) => {
    await withMembers(2, async (members, world) => {
      const first = members.openOn(0, 'lists', List)
      await first.ring.settled()
      const left = first.close()
      const added = first.get('a').add(1)
      await world.sleep(700)
      const second = members.openOn(1, 'lists', List)
      t.equal(await added, 1)
      await left
      const startedAt = world.now
      const closed = second.close()
      await t.rejects(second.get('a').add(2), { code: 'CLOSED' })
      await closed
      t.ok(world.now - startedAt < 3_000, 'without a successor, the wait ends long before leaveMs')
    })
  },
)

t.test('calls wait for a member that hosts the type and has the method', async (t) => {
  class Extended extends List {
    size() {
      return this.state.items.length
    }
  }
  await withMembers(2, async (members, world) => {
    const ring = { slots: 16, role: 'host' }
    const caller = members.openOn(0, 'lists', Extended, { ring, timeoutMs: 1_000 })
    const timedOut = (reason: RegExp) => ({ code: 'DEADLINE', message: reason })
    await t.rejects(caller.get('a').add(1), timedOut(/has not taken effect: no member hosts/))
    members.clusters[1].setTraits({ roles: ['host'] })
    members.clusters[1].ring('lists', ring)
    const added = caller.get('a').add(1)
    await world.sleep(600)
    const old = members.openOn(1, 'lists', List, { ring })
    t.equal(await added, 1)
    await t.rejects(caller.get('a').size(), timedOut(/has no method "size"/))
    await old.close()
    members.openOn(1, 'lists', Extended, { ring })
    t.equal(await caller.get('a').size(), 1)
    t.match(members.clusters[0].status(), {
      adapters: [{ name: 'lists', counters: { calls: 4, callsFailed: 2 } }],
    })
  })
})

t.test('a slow call delays no other call, and may exceed the timeout of a request', async (t) => {
  await withMembers(2, async (members, world) => {
    const lists = await members.open('lists', List)
    const order: string[] = []
    const [slow, fast] = ['slow', 'fast'].map((name) => lists[0].get(keyOn(lists[1], name)))
    await Promise.all([
      slow.addSlowly(1, 6_000).then(() => order.push('slow')),
      fast.add(1).then(() => order.push('fast')),
    ])
    t.same([order, members.writes], [['fast', 'slow'], 2])
    await members.clusters[1].leave()
    await world.sleep(1_000)
    t.same(await slow.read(), [1])
  })
})

t.test('a commit with an unknown outcome is applied once', async (t) => {
  await withMembers(1, async (members) => {
    const [lists] = await members.open('lists', List, { timeoutMs: 900 })
    const failures: NonNullable<Interceptors['commit']>[] = [
      (real) => real().then(() => Promise.reject(new Error('connection reset'))),
      (real) => real().then(() => false),
      (real) => real().then(() => sleep(400).then(() => true)),
      (real) => real().then(() => sleep(400).then(() => Promise.reject(new Error('late')))),
      () => Promise.reject(new Error('not applied')),
      () => {
        throw new Error('synchronous')
      },
    ]
    for (const [i, failure] of failures.entries()) {
      members.intercept.commit = (...args) => {
        members.intercept = {}
        return failure(...args)
      }
      // The second turn is still running when the commit of the first turn fails.
      const counts = await Promise.all([lists.get('a').add(i), lists.get('a').addSlowly(i, 10)])
      t.same(counts, [2 * i + 1, 2 * i + 2])
    }
    t.equal((await lists.get('a').read()).length, 12)
  })
})

t.test('a delayed commit cannot follow a retry that changed nothing', async (t) => {
  let runs = 0
  class Once extends List {
    addFirstTime() {
      return runs++ === 0 ? this.add('late') : 0
    }
  }
  await withMembers(1, async (members) => {
    const [lists] = await members.open('lists', Once)
    let delayed!: () => Promise<boolean>
    members.intercept.commit = (real) => {
      ;[delayed, members.intercept] = [real, {}]
      return Promise.reject(new Error('timed out'))
    }
    t.equal(await lists.get('a').addFirstTime(), 0)
    t.equal(await delayed(), false)
  })
})

t.test('both sides of a partition read the latest write', async (t) => {
  await withMembers(2, async (members, world) => {
    const lists = await members.open('lists', List)
    const key = keyOn(lists[0])
    await lists[0].get(key).add('before')
    world.partition([[0], [1]])
    t.equal(await lists[1].get(key).add('right'), 2)
    t.ok(lists.every(({ ring }) => ring.owns(key)))
    t.same(await lists[0].get(key).read(), ['before', 'right'])
    t.match(members.clusters[0].status(), {
      adapters: [{ counters: { conflicts: 1, commits: 2 } }],
    })
  })
})

t.test('a failing store is named in the timeout and in a fault', async (t) => {
  await withMembers(1, async (members, world) => {
    const [lists] = await members.open('lists', List, { timeoutMs: 300 })
    const fail = () => Promise.reject(new Error('no such table'))
    members.intercept = { load: fail, due: fail }
    await t.rejects(lists.get('a').add(1), { code: 'DEADLINE', message: /failed: no such table/ })
    await world.sleep(9_000)
    members.intercept = { load: never, due: never }
    await t.rejects(lists.get('a').add(1), { message: /the store did not respond within 100 ms/ })
    await world.sleep(35_000)
    t.match(members.faults, [
      { code: 'UNREACHABLE', message: /"lists" is failing: no such table/ },
      { code: 'UNREACHABLE', message: /no response within/ },
    ])
    await lists.close()
    await world.sleep(60_000)
    t.equal(members.faults.length, 2)
  })
})

t.test('active entities are bounded, and are evicted when they are idle', async (t) => {
  await withMembers(1, async (members, world) => {
    const [lists] = await members.open('lists', List, { maxActive: 2, idleMs: 500 })
    const active = () => members.clusters[0].status().adapters?.[0].gauges?.active
    const added = Promise.all(['a', 'b', 'c', 'd'].map((key) => lists.get(key).addSlowly(key, 100)))
    await world.sleep(50)
    t.equal(active(), 2)
    t.same(await added, [1, 1, 1, 1])
    await world.sleep(600)
    t.equal(active(), 0)
    let loads = 0
    members.intercept.load = (real) => (loads++, real())
    const type = openTypes(members.clusters[0]).get('lists')!
    type.host.evict('a')
    t.same([await lists.get('a').read(), await lists.get('a').read(), loads], [['a'], ['a'], 1])
    type.host.evict('a')
    t.same([await lists.get('a').read(), loads], [['a'], 2])
  })
})

t.test('a burst of calls to one key waits for room, and its receipts are discarded', async (t) => {
  class Counter extends Entity {
    state = 0
    next() {
      return ++this.state
    }
  }
  await withMembers(1, async (members) => {
    const [counters] = await members.open('counters', Counter)
    const counts = await Promise.all(Array.from({ length: 1_100 }, () => counters.get('a').next()))
    t.same([new Set(counts).size, await counters.get('a').next()], [1_100, 1_101])
    t.ok((await members.row('counters', 'a'))!.data.length < 150)
  })
})

t.test(
  'large calls are split into batches, and only recent large results are retained',
  async (t) => {
    class Echo extends Entity {
      state = 0
      echo(text: string) {
        this.state++
        return text
      }
      count() {
        return this.state
      }
    }
    await withMembers(2, async (members) => {
      const echoes = await members.open('echoes', Echo)
      const stub = echoes[0].get(keyOn(echoes[1]))
      const text = 'x'.repeat(400_000)
      members.intercept.load = (real) => sleep(500).then(real)
      members.intercept.commit = (real) => {
        members.intercept = {}
        return real().then(() => false)
      }
      const outcomes = await Promise.allSettled([1, 2, 3].map(() => stub.echo(text)))
      t.match(outcomes[0], { reason: { code: 'CALL_LOST', message: /the call has run/ } })
      t.ok(outcomes.slice(1).every((one) => one.status === 'fulfilled' && one.value === text))
      t.equal(await stub.count(), 3)
    })
  },
)

t.test('closing a member cancels its calls, aborts its turns and closes the table', async (t) => {
  let signal!: AbortSignal
  class Stuck extends List {
    hang() {
      signal = this.signal
      return never()
    }
  }
  await withMembers(1, async (members, world) => {
    const inner = world.node(0).store.entities
    const close = () => Promise.reject(new Error('cannot close'))
    const store: EntityStore = { open: (context) => ({ ...inner.open(context), close }) }
    const [lists] = await members.open('lists', Stuck, { store })
    const errors = [errorOf(lists.get('a').hang()), errorOf(lists.get('a').add(1))]
    await world.sleep(100)
    errors.push(errorOf(lists.get('b').add(1)))
    await members.clusters[0].close()
    t.match(await Promise.all(errors), [
      { code: 'CLOSED', message: /may or may not have taken effect/ },
      { code: 'CLOSED' },
      { code: 'CLOSED', message: /has not taken effect/ },
    ])
    await world.sleep(10)
    t.ok(signal.aborted)
    t.match(members.faults, [{ message: /cannot close/ }])
  })
})

t.test('calls in several requests are retried once when their owner is killed', async (t) => {
  await withMembers(2, async (members, world) => {
    const lists = await members.open('lists', List)
    const stub = lists[0].get(keyOn(lists[1]))
    const first = stub.addSlowly('first', 200)
    await world.sleep(100)
    world.kill(1)
    await Promise.all([first, stub.add('second')])
    t.same((await stub.read()).toSorted(), ['first', 'second'])
    const { table } = openTypes(members.clusters[0]).get('lists')!
    t.equal((await table.keys({ limit: 10 })).keys.length, 1)
  })
})

t.test('an overloaded entity keeps completing calls at its full rate', async (t) => {
  await withMembers(1, async (members, world) => {
    const [lists] = await members.open('lists', List, { timeoutMs: 1_000 })
    const errors = []
    for (let i = 0; i < 160; i++) {
      errors.push(errorOf(lists.get('a').addSlowly(i, 100)))
      await world.sleep(25)
    }
    const completed = (await Promise.all(errors)).filter((error) => error === undefined)
    t.ok(completed.length >= 35, `${completed.length} calls completed in four seconds`)
  })
})

t.test('concurrent calls share a message, and a slow method does not delay them', async (t) => {
  await withMembers(2, async (members, world) => {
    const lists = await members.open('lists', List)
    let messages = 0
    const stubs = Array.from({ length: 16 }, (_, i) => lists[0].get(keyOn(lists[1], `${i}.`)))
    const run = async (): Promise<number> => {
      const start = world.node(0).now()
      await Promise.all(stubs.map((stub) => stub.add(0)))
      return world.node(0).now() - start
    }
    await run()
    world.rule({
      judge: ({ stream, source }) => {
        if (stream && source === 0) messages++
        return PASS
      },
    })
    const usualMs = await run()
    t.equal(messages, 1)
    const slow = lists[0].get(keyOn(lists[1], 'slow')).addSlowly(0, 1_000)
    const delayedMs = await run()
    t.ok(delayedMs <= usualMs + 2, `${delayedMs} ms instead of ${usualMs} ms`)
    await slow
  })
})

t.test('a burst of local and remote calls reaches each key in order', async (t) => {
  await withMembers(2, async (members) => {
    const lists = await members.open('lists', List)
    const [local, remote] = lists.map((list) => lists[0].get(keyOn(list)))
    // The first flush contains both kinds of calls, and the second contains only local calls.
    const numbers = Array.from({ length: 1_050 }, (_, i) => i)
    await Promise.all(numbers.map((i) => (i < 1_000 ? remote : local).add(i)))
    t.same([...(await remote.read()), ...(await local.read())], numbers)
  })
})
