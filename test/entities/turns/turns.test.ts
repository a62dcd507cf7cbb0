import assert from 'node:assert'
import { AsyncLocalStorage } from 'node:async_hooks'
import { deserialize, serialize } from 'node:v8'
import t from 'tap'
import { turnOf } from '../../../lib/entities/definition/entity.js'
import { Entity, entities, memoryStore } from '../../../lib/entities/index.js'
import type { Turn } from '../../../lib/entities/turns/turn.js'
import { GyreError } from '../../../lib/index.js'
import { errorOf, keyOn, sleep, withMembers } from '../members.js'

/** Runs the function that the test has stored in `script`, so that one class serves many tests. */
class Scripted extends Entity {
  state: any = { count: 0 }
  run(...args: unknown[]): any {
    return script(this, ...args)
  }
  read() {
    return this.state
  }
  alarm() {}
}
let script: (self: any, ...args: any[]) => unknown

t.test('a method that throws is rolled back, and every caller gets the same error', async (t) => {
  await withMembers(2, async (members) => {
    const all = await members.open('things', Scripted)
    const key = keyOn(all[0])
    const hostile = new Proxy({}, { get: () => assert.fail() })
    const cases: [thrown: unknown, expected: object][] = [
      [
        Object.assign(new RangeError('sold out'), { code: 'SOLD' }),
        { name: 'RangeError', message: 'sold out', code: 'SOLD', stack: /turns\.test/ },
      ],
      [
        { message: 'not found', code: 404 },
        { name: 'Error', message: 'not found', code: 404 },
      ],
      [new GyreError('BUSY', 'inner'), { name: 'GyreError', code: 'BUSY' }],
      ['text', { name: 'Error', message: 'text' }],
      [undefined, { message: 'undefined' }],
      [hostile, { message: /cannot be converted/ }],
    ]
    for (const [thrown, expected] of cases) {
      const fail = (self: any): never => {
        self.state.count++
        self.setAlarm(0)
        self.send(all[0], 'other').run()
        throw thrown
      }
      for (const [index, things] of all.entries()) {
        script = index === 0 ? fail : (self) => sleep(1).then(() => fail(self))
        const error = await errorOf(things.get(key).run())
        t.match(error, expected)
        t.equal(error.constructor, thrown === cases[2][0] ? GyreError : Error)
      }
    }
    t.same([await all[1].get(key).read(), members.writes, members.faults], [{ count: 0 }, 0, []])
  })
})

t.test('a method that hangs is rolled back, and cannot change anything later', async (t) => {
  await withMembers(1, async (members, world) => {
    const [things] = await members.open('things', Scripted, { timeoutMs: 200 })
    let late: any[] = []
    script = async (self) => {
      self.state.count = 1
      await sleep(400)
      self.state.count = 2
      self.destroy()
      late = [self.signal.reason, await errorOf(things.get('b').read())]
    }
    const errors = [errorOf(things.get('a').run()), errorOf(things.get('a').run())]
    await world.sleep(100)
    t.same(await things.get('a').read(), { count: 0 })
    for (const error of await Promise.all(errors)) {
      t.match(error, { code: 'DEADLINE', message: /things\("a"\)\.run\(\) timed out/ })
    }
    await world.sleep(500)
    t.match(late, [{ code: 'DEADLINE' }, { code: 'DEADLINE', message: /rolled back/ }])
    t.match(members.faults, [{ code: 'DEADLINE', message: /did not finish in time/ }])
    t.same([members.faults.length, members.writes], [1, 0])
  })
})

t.test('only the state that a method leaves behind is shared with anything', async (t) => {
  const shared = { items: [] as unknown[] }
  class Sharing extends Scripted {
    override state: any = shared
    scratch = this.key
  }
  const run = withMembers(1, async (members) => {
    const [things] = await members.open('things', Sharing)
    const item = { name: 'tea' }
    let escaped: any
    script = (self, given) => {
      escaped = self
      self.state.items.push(given)
      self.scratch += '!'
      return [self.scratch, self.state]
    }
    const called = things.get('a').run(item)
    item.name = 'changed'
    const [, result] = await called
    result.items.push('by the caller')
    escaped.state.items.push('after the turn')
    escaped.destroy()
    escaped.send(things, 'b').run()
    t.strictSame(await things.get('a').run(1), ['a!', { items: [{ name: 'tea' }, 1] }])
    t.same([shared, await things.get('b').read()], [{ items: [] }, { items: [] }])
  })
  await t.rejects(run, /the state was changed after things\("a"\)\.run\(\) had returned/)
})

t.test('a method does not run in the async context of its caller', async (t) => {
  await withMembers(1, async (members) => {
    const [things] = await members.open('things', Scripted)
    const tenant = new AsyncLocalStorage<string>()
    script = () => ({
      // oxlint-disable-next-line unicorn/no-thenable -- query builders are thenables
      then: (resolve: (value: unknown) => void) => resolve(tenant.getStore() ?? 'none'),
    })
    t.equal(await tenant.run('ann', () => things.get('a').run()), 'none')
  })
})

t.test('state, arguments and results that JSON would change are rejected', async (t) => {
  await withMembers(1, async (members) => {
    const [things] = await members.open('things', Scripted)
    const stub = things.get('a')
    const rejected = (message: RegExp) => ({ code: 'BAD_VALUE', message })
    await t.rejects(
      stub.run(1, { at: new Date() }),
      rejected(/things\.run: arguments\[1\]\.at is an instance of Date/),
    )
    script = (self) => void (self.state.seen = new Set())
    await t.rejects(stub.run(), rejected(/state\.seen is an instance of Set/))
    script = (self) => [++self.state.count, NaN]
    await t.rejects(stub.run(), rejected(/result\[1\] is NaN/))
    script = (self) => void (self.state = undefined)
    await t.rejects(stub.run(), rejected(/state is undefined/))
    script = (self) => void (self.state = 'é'.repeat(600_000))
    await t.rejects(stub.run(), { code: 'MESSAGE_TOO_LARGE', message: /state has 1200002 bytes/ })
    script = (_self, ...args) => args.map((value) => typeof value)
    t.same(await stub.run(undefined, null), ['undefined', 'object'])
    t.equal(members.writes, 0)
  })
})

t.test('a codec stores other values, and reads state that was stored without it', async (t) => {
  const codec = {
    stringify: (value: unknown) => serialize(value).toString('base64'),
    parse: (text: string) => deserialize(Buffer.from(text, 'base64')),
  }
  await withMembers(1, async (members) => {
    const [plain] = await members.open('things', Scripted)
    script = (self, count) => (self.state.count = count)
    await plain.get('a').run(5)
    await plain.close()
    const [coded] = await members.open('things', Scripted, { codec })
    t.same(await coded.get('a').read(), { count: 5 })
    const map = new Map([[1n, new Date(0)]])
    t.strictSame(await coded.get('a').run(map), map)
    t.strictSame(await coded.get('a').read(), { count: map })
    await coded.close()
    const [again] = await members.open('things', Scripted)
    await t.rejects(again.get('a').read(), { code: 'BAD_VALUE', message: /the same codec/ })
  })
})

t.test('state is migrated, and an older version waits instead of running it', async (t) => {
  await withMembers(2, async (members, world) => {
    const old = members.openOn(0, 'things', Scripted, { timeoutMs: 5_000 })
    script = (self) => ++self.state.count
    await old.get('a').run()
    const migrate = (state: any, from: number) => ({ total: state.count, from })
    const next = members.openOn(1, 'things', Scripted, { version: 3, migrate })
    const moveTo = async (index: number): Promise<void> => {
      members.clusters.forEach((one, i) => one.setTraits({ weight: Number(i === index) }))
      await world.until(() => [old, next][index].ring.owns('a'), 10_000)
    }
    await moveTo(1)
    t.same(await next.get('a').read(), { total: 1, from: 1 })
    t.match(
      (await members.row('things', 'a'))!.data,
      '"version":1',
      'a read does not store the migration',
    )
    script = (self) => ++self.state.total
    t.equal(await next.get('a').run(), 2)
    await moveTo(0)
    await t.rejects(old.get('a').run(), { message: /has version 3, but its owner runs version 1/ })
    const waiting = next.get('a').run()
    await moveTo(1)
    t.equal(await waiting, 3)
  })
})

t.test('invalid registrations, keys and arguments are rejected immediately', async (t) => {
  await withMembers(1, async (members) => {
    const [cluster] = members.clusters
    const [things] = await members.open('things', Scripted)
    const bad = (message: RegExp) => ({ code: 'BAD_OPTION', message })
    const open =
      (Class: any, options: any = {}) =>
      () =>
        members.openOn(0, 'new', Class, options)
    class Thenable extends Scripted {
      // oxlint-disable-next-line unicorn/no-thenable -- the mistake under test
      then() {}
    }
    t.throws(
      () => entities(cluster, 'new', undefined as never, { store: memoryStore() }),
      bad(/a class that extends Entity/),
    )
    t.throws(open(Map), bad(/a class that extends Entity/))
    t.throws(open(Thenable), bad(/no method named "then"/))
    t.throws(open(Scripted, { idlems: 1 }), bad(/did you mean idleMs/))
    t.throws(open(Scripted, { version: 2 }), bad(/migrate to be a function/))
    t.throws(open(Scripted, { codec: null }), bad(/stringify and parse/))
    t.throws(open(Scripted, { store: null }), bad(/an entity store/))
    t.throws(open(Scripted, { store: { open: () => assert.fail('closed pool') } }), /closed pool/)
    t.throws(() => members.openOn(0, 'things', Scripted), bad(/already registered/))
    for (const key of ['', 7, 'a\0', '\ud800', 'é'.repeat(513)]) {
      t.throws(() => things.get(key as string), { code: 'BAD_KEY' })
    }
    const stub: any = things.get('a')
    t.same([stub.then, stub.alarm, stub.destroy, stub.state], Array(4).fill(undefined))
    const misuses: [(self: any) => unknown, { code: string }][] = [
      [(self) => self.setAlarm('soon'), bad(/setAlarm expected a date/)],
      [(self) => self.setAlarm(new Date(NaN)), bad(/setAlarm expected a date/)],
      [(self) => self.send('things', 'a'), bad(/the result of entities\(\)/)],
      [(self) => self.send(things, ''), { code: 'BAD_KEY' }],
    ]
    for (const [misuse, expected] of misuses) {
      script = misuse
      await t.rejects(stub.run(), expected)
    }
    script = (self) => self.key
    t.throws(() => new Scripted().run(), bad(/created with new/))
    t.same(new Scripted().read(), { count: 0 })
    t.same(
      cluster.self.rings.map(({ name }) => name),
      ['things'],
    )
  })
})

t.test('long turns yield to the event loop', async (t) => {
  await withMembers(1, async (members) => {
    const [things] = await members.open('things', Scripted)
    const { clock } = things.ring.peers
    const realNow = clock.now
    await things.get('a').read()
    const order: unknown[] = []
    script = (_self, i) => {
      order.push(i)
      if (i > 0) return
      clock.now = () => realNow.call(clock) + 25
      queueMicrotask(() => order.push('break'))
      clock.soon(() => (clock.now = realNow))
    }
    await Promise.all([things.get('a').run(0), things.get('a').run(1)])
    t.same(order, [0, 'break', 1])
  })
})

t.test('a hindered method that throws synchronously keeps its id and its message', async (t) => {
  await withMembers(1, async (members) => {
    const [things] = await members.open('things', Scripted)
    let isFull = true
    script = (self, action) => {
      if (action === 'send') return void self.send(things, 'list').run('add')
      if (!isFull) return ++self.state.count
      ;(turnOf(self) as Turn).hinder()
      throw new GyreError('BUSY', 'the list is full')
    }
    const add = () => things.get('list', { callId: 'first' }).run('add')
    t.match(await errorOf(add()), { code: 'BUSY' })
    await things.get('sender').run('send')
    await sleep(1_000)
    isFull = false
    await sleep(10_000)
    t.equal(await add(), 2)
  })
})
