import t from 'tap'
import { Entity, EntityLog, memoryStore, testEntity } from '../../../lib/entities/index.js'
import { Meter, withMeters } from './meters.js'
import { numbers } from './notebooks.js'

/** Makes the calls with the ids from `from` to `to - 1`, and returns their results as numbers. */
async function pad({ call }, from: number, to: number, perPage = 1, key = 'acme') {
  const results: number[] = []
  for (let start = from; start < to; start += 20) {
    const batch = numbers(start, Math.min(to, start + 20))
    results.push(
      ...(await Promise.all(batch.map((id) => call(`${id}`, key).pad(perPage)))).map(Number),
    )
  }
  return results
}

t.test('a repeated id returns the first outcome, from any member and after a restart', (t) =>
  withMeters(async ({ call, runs, restart }) => {
    const concurrent = [0, 1, 0, 1].map((index) => call('a', 'acme', index).record(5))
    t.same(await Promise.all(concurrent), [5, 5, 5, 5])
    t.equal(await call('b').record(5), 10)
    t.equal(await call('a', 'other').record(1), 1, 'each entity has its own ids')
    const error = { message: 'no credit', code: 'NO_CREDIT', limit: 3 }
    await t.rejects(call('c', 'new').refuse(), error)
    await restart()
    t.equal(await call('a', 'acme', 1).record(5), 5)
    await t.rejects(call('c', 'new').refuse(), error)
    t.same(runs, ['record', 'record', 'record', 'refuse'])
  }),
)

t.test('an id with another method or other arguments is rejected', (t) =>
  withMeters(async ({ call }) => {
    await call('a').record(5)
    await t.rejects(call('a').record(6), { code: 'CALL_ID_REUSED' })
    await t.rejects(call('a').total(5), { code: 'CALL_ID_REUSED' })
    t.equal(await call('a').record(5), 5)
    t.equal(await call(undefined).total(), 5)
  }),
)

for (const codec of [undefined, { stringify: JSON.stringify, parse: JSON.parse }]) {
  t.test(`that rejection contains the first result (${codec ? 'a codec' : 'JSON'})`, (t) =>
    withMeters(
      async ({ call }) => {
        const result = await call('large').pad(1 / 500)
        await call('failed')
          .refuse()
          .catch(() => {})
        for (const index of [0, 1]) {
          const reuse = (id) =>
            call(id, 'acme', index)
              .record(1)
              .catch((error) => error)
          const [large, failed] = [await reuse('large'), await reuse('failed')]
          t.ok(large.firstResult === result && large.message.includes('has taken effect'))
          t.same([failed.code, 'firstResult' in failed], ['CALL_ID_REUSED', false])
        }
      },
      { codec },
    ),
  )
}

for (const [timeoutMs, ttlMs] of [
  [30_000, 60_000],
  [200_000, 200_000],
]) {
  t.test(
    `an error without nested calls is remembered for ${ttlMs} ms (timeoutMs is ${timeoutMs})`,
    (t) =>
      withMeters(
        async ({ call, runs, world }) => {
          const refuse = async () => {
            await t.rejects(call('plain').refuse(), { code: 'NO_CREDIT' })
            await t.rejects(call('nested').refuseAfter('bob', 'total'), { code: 'NO_CREDIT' })
            return runs.length
          }
          t.equal(await refuse(), 2)
          await world.sleep(ttlMs - 1_000)
          t.equal(await refuse(), 2)
          await world.sleep(2_000)
          t.equal(await refuse(), 3)
          t.equal(await refuse(), 3)
        },
        { timeoutMs },
      ),
  )
}

t.test('a client that keeps repeating a failing call does not load its earlier errors', (t) =>
  withMeters(async (scene) => {
    await scene.call('lasting').record(1)
    for (let minute = 0; minute < 20; minute++) {
      scene.pageLoads = 0
      await scene
        .call('a')
        .refuse()
        .catch(() => {})
      await pad(scene, minute, minute + 1)
      await scene.world.sleep(61_000)
    }
    t.equal(scene.runs.length, 21)
    t.ok(scene.pageLoads < 3, `${scene.pageLoads} pages were loaded`)
  }),
)

t.test('null is an absent id, and a trailing undefined is an absent argument', async (t) => {
  const { entities: meters } = testEntity(Meter, { env: { runs: [] } })
  const record = (callId, ...args) => meters.get('test', { callId }).record(...args)
  t.same([await record(null, 1), await record(null, 1)], [1, 2])
  t.same([await record('a', 1), await record('a', 1, undefined, undefined)], [3, 3])
  t.same([await record('b', 1, undefined, undefined), await record('b', 1)], [4, 4])
  await t.rejects(record('a', 1, null), { code: 'CALL_ID_REUSED' })
  await t.rejects(record('a', 1, undefined, 2), { code: 'CALL_ID_REUSED' })
})

t.test('get rejects an invalid id, and still works as the callback of map', async (t) => {
  const { entities: meters } = testEntity(Meter, { env: { runs: [] } })
  for (const callId of ['', 7, ['a'], 'x'.repeat(1_025), '\ud800'])
    t.throws(() => meters.get('a', { callId }), { code: 'BAD_OPTION' })
  for (const options of ['id', null, { id: 'a' }])
    t.throws(() => meters.get('a', options), { code: 'BAD_OPTION' })
  t.same(await Promise.all(['a', 'b'].map(meters.get).map((stub) => stub.record(1))), [1, 1])
  class Reserved extends Entity {
    state = 0
    open() {
      return new EntityLog(this, 'gyre:calls').length
    }
  }
  await t.rejects(testEntity(Reserved).stub.open(), { code: 'BAD_OPTION' })
})

t.test('testEntity remembers ids', async (t) => {
  const { entities: meters } = testEntity(Meter)
  const call = (callId: string) => meters.get('test', { callId })
  t.same(await pad({ call }, 0, 40), numbers(1, 41))
  t.same(await pad({ call }, 0, 40), numbers(1, 41))
  await t.rejects(call('0').total(), { firstResult: '1'.padEnd(2_048) })
})

t.test('the arguments of a custom codec can contain a lone surrogate', async (t) => {
  const codec = {
    stringify: (value) => JSON.stringify(value).replace('\\ud800', '\ud800'),
    parse: JSON.parse,
  }
  const { entities: meters } = testEntity(Meter, { codec })
  const note = (text: string) => meters.get('test', { callId: 'a' }).note(text)
  t.equal(await note('\ud800'), await note('\ud800'))
  await t.rejects(note('\ufffd'), { code: 'CALL_ID_REUSED' })
})

t.test('ids outlive the destruction of their entity, which no listing shows', (t) =>
  withMeters(async (scene) => {
    const { call, restart } = scene
    await call('note').note('secret')
    await pad(scene, 0, 10)
    t.equal(await call('close').close(), 10)
    await restart()
    t.same(await pad(scene, 0, 10), numbers(1, 11))
    t.equal(await call('close').close(), 10)
    const details = await scene.all[0].inspect('acme')
    t.same([details.exists, details.state, details.logs], [false, undefined, undefined])
    t.same((await scene.all[0].keys().next()).done, true)
    t.notMatch(JSON.stringify(scene.record('acme')), /secret/)
    t.equal(await call('again').record(1), 1)
    t.equal(await call('close').close(), 10)
    t.equal(await call(undefined).total(), 1, 'the repeated call has not destroyed the new entity')
    await scene.all[0].repair('acme', { action: 'delete' })
    t.equal(await call('close').close(), 0, 'the repair has removed the ids')
  }),
)

t.test('every id is found while the index grows, and a new id needs few loads', (t) =>
  withMeters(async (scene) => {
    const count = 1_111
    t.same(await pad(scene, 0, count), numbers(1, count + 1))
    t.same(await pad(scene, 0, count), numbers(1, count + 1))
    await scene.world.sleep(1_000)
    t.equal(scene.record('acme').logs['gyre:calls:3'].ends.length, 1, 'there are four levels')
    t.ok(JSON.stringify(scene.record('acme').logs).length < 2_000)
    await scene.restart()
    const loadsOf = async (work) => {
      const before = scene.pageLoads
      await work
      return scene.pageLoads - before
    }
    // The segments cover 1,024, 64 and 16 pages, and seven pages are not indexed.
    t.equal(await loadsOf(scene.call('cold').record(0)), 10)
    t.same(await pad(scene, 0, count), numbers(1, count + 1))
    t.equal(
      await loadsOf(Promise.all(numbers(0, 30).map((id) => scene.call(`w${id}`).record(0)))),
      0,
    )
    t.same(scene.faults, [])
  }),
)

t.test('an id is remembered for 24 hours by default', (t) =>
  withMeters(async (scene) => {
    await scene.call('a').record(1)
    const { expiresAt } = scene.record('acme').logs['gyre:calls']
    t.equal(Math.round((expiresAt - Date.now()) / 1_000), 86_400)
  }),
)

for (const store of [undefined, memoryStore()]) {
  t.test(`ids expire on time in ${store ? 'memory' : 'a database'}, and free their rows`, (t) =>
    withMeters(
      async (scene) => {
        const { world, pages, call } = scene
        const sizes: number[] = []
        for (let round = 0; round < 16; round++) {
          await pad(scene, 100 * round, 100 * round + 100, 3)
          const oldest = Math.max(0, 100 * round - 200)
          t.same(await pad(scene, oldest, oldest + 100, 3), numbers(oldest + 1, oldest + 101))
          await world.sleep(20_000)
          sizes.push(pages.size)
        }
        t.ok(Math.max(...sizes) < 160, `533 pages have been written, and these remained: ${sizes}`)
        t.same(await pad(scene, 1_200, 1_201, 3), [1_601], 'an expired id runs again')
        t.same(await pad(scene, 1_200, 1_201, 3), [1_601])
        await call('close').close()
        await world.sleep(1_500_000)
        t.same([pages.size, scene.record('acme'), scene.faults], [0, null, []])
      },
      { callIdTtlMs: 60_000, ...(store && { store }) },
    ),
  )
}

t.test('the index and the removal of ids keep up with a saturated entity', (t) =>
  withMeters(
    async (scene) => {
      const { world, store } = scene
      store.before = () => world.sleep(10)
      await pad(scene, 0, 1_500)
      const logs = scene.record('acme').logs
      const { from, to } = logs['gyre:calls']
      t.ok(to - from < 600, `${to - from} of ${to} pages remain`)
      t.ok(logs['gyre:calls:0'].ends.length < 8, 'the segments have been merged')
    },
    { callIdTtlMs: 1_000 },
  ),
)

t.test('the nested calls of a repeated id return their original results', (t) =>
  withMeters(async (scene) => {
    const { call, world } = scene
    scene.hold = () => new Promise(() => {})
    call('a')
      .topUp('bob')
      .catch(() => {})
    call('b', 'ann')
      .topUp('eve', true)
      .catch(() => {})
    await world.sleep(1_000)
    scene.hold = undefined
    await scene.restart()
    t.equal(await call('a').topUp('bob'), 0, 'the read has returned its original result')
    t.equal(await call(undefined, 'bob').total(), 10)
    await t.rejects(call('b', 'ann').topUp('eve', true), { code: 'CALL_LOST' })
    t.same(scene.runs, ['record', 'record'])
    t.equal(await call('c').topUp('bob'), 10, 'another id makes its own calls')
  }),
)

t.test('a timeout and a failed migration leave the id unused', async (t) => {
  await withMeters(
    async (scene) => {
      scene.hold = () => new Promise(() => {})
      await t.rejects(scene.call('a').topUp('bob'), { code: 'DEADLINE' })
      scene.hold = undefined
      t.equal(await scene.call('a').topUp('bob'), 0)
      t.same(scene.runs, ['record'])
    },
    { timeoutMs: 1_000 },
  )
  let isBroken = true
  const migrate = (state) => (isBroken ? JSON.parse('') : state)
  const migrateFrom = { version: 1, state: { total: 3 } }
  const { entities: meters } = testEntity(Meter, { version: 2, migrate, migrateFrom })
  await t.rejects(meters.get('test', { callId: 'a' }).total())
  isBroken = false
  t.equal(await meters.get('test', { callId: 'a' }).total(), 3)
})

t.test('a call never runs unchecked while its page is missing or unreadable', (t) =>
  withMeters(
    async (scene) => {
      const { pages, call } = scene
      await pad(scene, 0, 20)
      await scene.world.sleep(1_000)
      await scene.restart()
      scene.beforePage = () => Promise.reject(new Error('down'))
      await t.rejects(call('0').pad(1), { code: 'DEADLINE', message: /cannot be checked.*down/ })
      scene.beforePage = undefined
      pages.delete([...pages.keys()][0])
      await t.rejects(call('0').pad(1), { code: 'DEADLINE', message: /missing or damaged/ })
      t.equal(await call('new').record(0), 20)
    },
    { timeoutMs: 2_000 },
  ),
)

t.test('the record stops growing while its pages cannot be written', (t) =>
  withMeters(
    async (scene) => {
      scene.beforePage = () => Promise.reject(new Error('down'))
      await t.rejects(pad(scene, 0, 400), { code: 'DEADLINE', message: /waiting for the store/ })
      t.ok(JSON.stringify(scene.record('acme')).length < 700_000)
      scene.beforePage = undefined
      await scene.world.sleep(60_000)
      t.same(
        (await pad(scene, 0, 400)).toSorted((a, b) => a - b),
        numbers(1, 401),
      )
    },
    { timeoutMs: 2_000 },
  ),
)

t.test('cached blocks are not used after the database has gone back in time', (t) =>
  withMeters(async (scene) => {
    const { store, pages, world } = scene
    const tables = [store.rows('meters'), pages]
    const save = () => tables.map((rows) => new Map(rows))
    const restore = (saved) => {
      for (const rows of tables) rows.clear()
      saved.forEach((rows, at) => rows.forEach((row, key) => tables[at].set(key, row)))
    }
    const history = async (from: number) => {
      await pad(scene, from, from + 2)
      await world.sleep(1_000)
      await scene.call('probe').record(0)
      return save()
    }
    await pad(scene, 0, 1)
    await world.sleep(1_000)
    const early = save()
    const first = await history(10)
    restore(early)
    await history(20)
    restore(first)
    t.same(await pad(scene, 10, 12), [2, 3])
  }),
)
