import t from 'tap'
import { errorOf, keyOn } from '../../members.js'
import { SIZE, type Shop, withShop } from './full-shop.js'

const range = (length: number) => Array.from({ length }, (_, index) => index)
const verdictOf = (error: any) => [error?.code, error?.hadNoEffect]
const [SAFE, UNKNOWN] = [
  ['BUSY', true],
  ['BUSY', undefined],
]

for (const [nested, own] of [
  ['read', 'put'],
  ['read', 'read'],
  ['read', 'fail'],
  ['put', 'read'],
]) {
  t.test(`a nested ${nested} and then "${own}" can fill only half of the reserve`, async (t) => {
    await withShop({}, async ({ item, fill, share }) => {
      await fill()
      let error: any
      for (const n of range(60))
        error = await errorOf(item(`new${n}`).after(`other${n}`, nested, own))
      t.same(verdictOf(error), UNKNOWN)
      t.ok(share() > 1.025 && share() < 1.04, `the hosts are at ${share()}`)
    })
  })
}

t.test('nested calls from a type in a database cannot fill the reserve either', async (t) => {
  await withShop({}, async ({ world, ledger, fill, share }) => {
    await fill()
    const startedAt = world.now
    let error: any
    for (const n of range(80))
      error = await errorOf(ledger('a').relay(`${n}`, n % 2 ? 'read' : 'add', 9))
    t.same(verdictOf(error), UNKNOWN)
    t.ok(share() < 1.055, `the hosts are at ${share()}`)
    t.ok(world.now - startedAt < 2_000, 'no call has waited')
  })
})

t.test('messages that throw stop at the end of the reserve, and are not lost', async (t) => {
  await withShop({}, async ({ world, envs, item, ledger, fill, share }) => {
    const keys = await fill()
    for (const n of range(60)) await ledger('sender').post(`new${n}`, 'fail', 250)
    await world.sleep(5_000)
    t.ok(share() > 1.05 && share() < 1.07, `the hosts are at ${share()}`)
    for (const key of keys) await item(key).remove()
    await world.sleep(30_000)
    t.same((await envs[0].ledgers.inspect('sender')).outbox, [])
  })
})

t.test('an error says that a retry is safe only if the whole call had no effect', async (t) => {
  await withShop({}, async ({ item, ledger, fill, overfill, notices }) => {
    await fill()
    t.same(verdictOf(await errorOf(item('a').put(9))), SAFE)
    t.same(verdictOf(await errorOf(item('a').notify('ann'))), UNKNOWN, 'the method has awaited')
    t.same(verdictOf(await errorOf(item('a').buy('own', true))), UNKNOWN)
    t.same(verdictOf(await errorOf(item('a').buy('nested'))), UNKNOWN, 'a nested BUSY is passed on')
    t.same(
      await item('a').attempt('b'),
      { name: 'GyreError', code: 'BUSY' },
      'a method can catch it',
    )
    await overfill(1.04)
    t.same(verdictOf(await errorOf(item('a').buy('late'))), UNKNOWN)
    t.same(verdictOf(await errorOf(item('b').notifyBeside('k0'))), UNKNOWN)
    const counts = ['own', 'nested', 'late'].map((id) => ledger(id).count())
    t.same(
      [await Promise.all(counts), notices],
      [
        [1, 1, 0],
        ['ann', 'b'],
      ],
    )
  })
})

/** Makes a call while an uncommitted write holds the last room, fills the store, and returns the error. */
async function behindLastWrite(
  shop: Shop,
  call: (stub: any) => Promise<unknown>,
  delayMs = 60,
): Promise<any> {
  const { world, envs, item, fill } = shop
  for (const key of (await fill()).slice(-2)) await item(key).remove()
  const error = world.sleep(delayMs).then(() => errorOf(call(item(keyOn(envs[0].items, 'second')))))
  await world.sleep(50)
  // The other host receives no commit, so the room that the first write is granted stays taken.
  world.stall(1, 500)
  const first = item(keyOn(envs[0].items, 'first')).put(1_500)
  await world.sleep(200)
  const state = '.'.repeat(2 * SIZE)
  await envs[0].items.repair(keyOn(envs[0].items, 'third'), {
    action: 'replace',
    overwrite: true,
    state,
  })
  await first
  return error
}

for (const [method, args, verdict] of [
  ['add', [200], SAFE],
  ['notify', ['ann'], UNKNOWN],
] as const) {
  t.test(`after a rollback, "${method}" fails for lack of room, not of time`, async (t) => {
    await withShop({ maxWaitMs: 50 }, async (shop) => {
      const error = await behindLastWrite(shop, (stub) => stub.run(method, ...args))
      t.ok(
        shop.notices.filter((one) => one !== 'ann').length > 1,
        'the method was rolled back and repeated',
      )
      t.match(error.message, /was rolled back.* is full/)
      t.same(verdictOf(error), verdict)
    })
  })
}

t.test('after a rollback, a write with nested calls waits for room', async (t) => {
  await withShop({ maxWaitMs: 50 }, async (shop) => {
    const error = await behindLastWrite(shop, (stub) => stub.buySlowly('order'), 0)
    t.same([error.code, await shop.ledger('order').count()], ['DEADLINE', 1])
  })
})

t.test('a burst of nested reads at the end of their room ends promptly', async (t) => {
  await withShop({}, async ({ world, item, fill, notices }) => {
    const keys = await fill()
    const startedAt = world.now
    const calls = keys.map((key) => errorOf(item(key).run('after', 'k0-absent', 'count', 'read')))
    const codes = (await Promise.all(calls)).map((error) => error?.code ?? 'ok')
    t.ok(notices.length > keys.length, 'some turns were rolled back while others were committed')
    t.same(new Set(codes), new Set(['ok', 'BUSY']))
    t.ok(world.now - startedAt < 3_000)
  })
})

t.test('a retry is not called safe if only the last attempt was synchronous', async (t) => {
  await withShop({}, async (shop) => {
    const error = await behindLastWrite(shop, (stub) => stub.notifyOnce('ann'))
    t.same([verdictOf(error), shop.notices], [UNKNOWN, ['ann']])
  })
})

t.test(
  'nested reads of existing entities succeed while they fit, and then fail promptly',
  async (t) => {
    await withShop({}, async ({ world, item, fill, overfill, share, notices }) => {
      const keys = await fill()
      await overfill(1.031)
      const startedAt = world.now
      const codes = []
      for (const key of keys) {
        const error = await errorOf(item(key).run('after', `absent-${key}`, 'read', 'count'))
        codes.push(error?.code ?? 'ok')
      }
      t.same([codes[0], new Set(codes)], ['ok', new Set(['ok', 'BUSY'])])
      t.same(notices, keys, 'each method has run once')
      t.ok(world.now - startedAt < 3_000, 'no call has waited')
      t.ok(share() < 1.047, `the hosts are at ${share()}`)
    })
  },
)

for (const order of ['before', 'after']) {
  for (const nested of ['shrink', 'count']) {
    t.test(`a used-up reserve leaves room to destroy ${order} a nested "${nested}"`, async (t) => {
      await withShop({}, async ({ item, fill, overfill, share, notices }) => {
        const keys = await fill()
        const [others, doomed] = [keys.slice(0, 40), keys.slice(40, 80)]
        await overfill(1.031)
        for (const n of range(100))
          await errorOf(item(others[n % 40]).after(`absent${n}`, 'read', 'count'))
        t.ok(share() >= 1.045 && share() < 1.05, 'the reads have used their share')
        await overfill(1.06)
        for (const [at, key] of doomed.entries()) await item(key).close(order, others[at], nested)
        t.same(notices, doomed)
        t.ok(share() < 1, `the hosts are at ${share()}`)
      })
    })
  }

  t.test(`a call that destroys ${order} a nested write that does not fit runs once`, async (t) => {
    await withShop({}, async ({ item, fill, notices }) => {
      const keys = await fill()
      const calls = keys.map((key) => errorOf(item(key).close(order, `to-${key}`, 'put', SIZE)))
      const verdicts = (await Promise.all(calls)).map(verdictOf)
      t.same(new Set(verdicts.map(String)), new Set([String(UNKNOWN)]))
      t.same(notices.toSorted(), keys.toSorted())
    })
  })
}

for (const args of [
  ['add', 9],
  ['buy', 'order'],
]) {
  t.test(`a message to "${args[0]}" waits for room like an alarm, and is reported`, async (t) => {
    await withShop({}, async ({ world, hosts, envs, item, ledger, fill, overfill, notices }) => {
      const faults: string[] = []
      for (const host of hosts) host.on('fault', ({ code }) => faults.push(code))
      await item('sleeper').remind(20_000)
      const keys = await fill()
      await overfill(1.07)
      await world.until(() => notices.includes('alarm'), 30_000)
      await ledger('sender').post('k0', 'run', ...args)
      await world.sleep(20_000)
      t.notOk(faults.includes('BUSY'))
      await world.sleep(80_000)
      const [alarms, messages] = ['alarm', 'k0'].map((one) => notices.filter((n) => n === one))
      t.ok(messages.length <= alarms.length, `${messages.length} runs against ${alarms.length}`)
      t.ok(faults.includes('BUSY'))
      for (const key of keys.slice(1)) await item(key).remove()
      await world.sleep(80_000)
      t.same((await envs[0].ledgers.inspect('sender')).outbox, [])
    })
  })
}

t.test('a call in doubt waits for room without its place, and pays once', async (t) => {
  await withShop({ maxTurns: 1, maxWaitMs: 500 }, async ({ world, envs, item, ledger, fill }) => {
    const keys = await fill()
    const [buyer, neighbour] = ['buyer', 'k2'].map((prefix) => keyOn(envs[0].items, prefix))
    world.stall(1, 300)
    const purchase = errorOf(item(buyer).buy('order'))
    await world.sleep(100)
    // A repair rolls back the running turn, which leaves its call in doubt.
    await envs[0].items.repair(buyer, { action: 'replace', overwrite: true, state: '' })
    await world.sleep(2_000)
    t.equal(await Promise.race([purchase, 'waiting']), 'waiting')
    await t.resolves(Promise.all([item(buyer).read(), item(neighbour).read()]))
    for (const key of keys.slice(-10)) await item(key).remove()
    t.same([await purchase, await ledger('order').count()], [undefined, 1])
    t.equal((await item('order').read()).length, 200)
  })
})

t.test('background work with nested writes waits without keeping other calls out', async (t) => {
  const options = { maxTurns: 1, maxWaitMs: 500 }
  await withShop(options, async ({ world, hosts, item, ledger, fill, overfill }) => {
    await item('sleeper').remind(20_000)
    await item('sender').put(SIZE)
    await item('owner').start('task', 20_000)
    const keys = await fill()
    await overfill(1.07)
    await item('sender').shrinkAndPost('sent')
    for (const _ of range(30)) {
      await world.sleep(1_000)
      await Promise.all(['sleeper', 'to-sent', 'owner', 'k0'].map((key) => item(key).read()))
    }
    t.equal(await item('order-of-sleeper').read(), '')
    for (const key of keys) await item(key).remove()
    await world.sleep(70_000)
    for (const id of ['order-of-sleeper', 'sent', 'task'])
      t.same([await ledger(id).count(), (await item(id).read()).length], [1, 200], id)
    for (const host of hosts) {
      const { counters } = host
        .status()
        .adapters!.find(({ name, counters }) => name === 'items' && counters?.alarms !== undefined)!
      t.match(counters, { alarmsFailed: 0, tasksFailed: 0, messagesDropped: 0 })
    }
  })
})

t.test('reads, deletions and repairs work beyond the end of the reserve', async (t) => {
  await withShop({}, async ({ envs, item, fill, overfill }) => {
    await envs[0].items.get('tiny').put(1)
    await fill()
    await overfill(1.04)
    await t.resolves(item('k6').after('k1', 'count', 'remove'), 'a turn may destroy afterwards')
    await t.resolves(item('k0').removeBefore('absent'), 'a turn that has destroyed may nest')
    await overfill(1.1)
    t.same([(await item('k1').read()).length, await item('absent').read()], [SIZE, ''])
    for (const key of ['k1', 'tiny', 'never-created']) await t.resolves(item(key).remove(), key)
    await t.resolves(item('k2').put(SIZE / 2))
    await t.rejects(item('k3').fail(3), { message: '...' })
    await t.resolves(envs[0].items.repair('k4', { action: 'delete' }))
    t.same(
      verdictOf(await errorOf(envs[0].items.get('k5').remind(1e6))),
      SAFE,
      'a new receipt needs room',
    )
  })
})

t.test('senders that wait for room leave places among the active entities', async (t) => {
  await withShop(
    { maxActive: 2, maxWaitMs: 500 },
    async ({ world, envs, item, fill, overfill }) => {
      const senders = ['a', 'b'].map((prefix) => keyOn(envs[0].items, prefix))
      for (const key of senders) await item(key).put(SIZE)
      await fill()
      await overfill(1.07)
      for (const key of senders) await item(key).shrinkAndPost(`to-${key}`)
      await world.sleep(1_000)
      const key = keyOn(envs[0].items, 'k')
      t.equal((await item(key).read()).length, SIZE)
      await t.resolves(item(key).remove())
    },
  )
})
