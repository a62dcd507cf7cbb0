import t from 'tap'
import { postgresSeeds } from '../../lib/databases/postgres/index.js'
import { redisSeeds } from '../../lib/databases/redis/index.js'
import { seedRegistry } from '../../lib/databases/seed-registry.js'
import { useVirtualTimers } from '../support/virtual-timers.js'

const [OWN, OTHER] = ['10.0.0.1:7946', '10.0.0.2:7946']
const refuse = () => Promise.reject(Object.assign(new AggregateError([]), { code: 'ECONNREFUSED' }))
const hang = () => new Promise(() => {})

/** Registers a member in a database that logs its requests, and awaits `db.before` before each. */
function register(t) {
  const advance = useVirtualTimers(t)
  const db = { rows: new Map([[OTHER, 'other']]), log: [], before: () => {}, changes: 0 }
  const run = async (request, apply) => {
    db.log.push(request)
    await db.before()
    return apply()
  }
  const source = seedRegistry(
    { database: 'Redis', name: 'shop', timeoutMs: 2_000 },
    {
      write: (endpoint, id, expiryMs) =>
        run(`write ${expiryMs}`, () => {
          const replaced = db.rows.get(endpoint)
          db.rows.set(endpoint, id)
          return replaced
        }),
      read: () => run('read', () => [...db.rows]),
      remove: (endpoint) => run('remove', () => db.rows.delete(endpoint)),
      clientIp: refuse,
    },
  )
  t.teardown(source.watch(() => db.changes++))
  return { advance, db, source, withdraw: source.announce(OWN, 'own') }
}

t.test('a member writes its entry before it reads, and then restores it every 5 s', async (t) => {
  const { advance, db, source } = register(t)
  t.same(
    [...(await source.find()).ids],
    [
      [OTHER, ['other']],
      [OWN, ['own']],
    ],
  )
  db.rows.clear()
  await advance(5_000)
  t.same([...db.rows], [[OWN, 'own']])
  t.same(db.log, ['write 0', 'read', 'write 0'])
})

t.test(
  'the list is complete 10 s after a start or a failure, and is pruned after 15 s',
  async (t) => {
    const { advance, db, source } = register(t)
    for (const after of ['a start', 'a failed lookup']) {
      await source.find()
      db.changes = 0
      await advance(9_999)
      t.equal((await source.find()).isComplete, false, after)
      await advance(1)
      t.same([(await source.find()).isComplete, db.changes], [true, 1])
      await advance(9_000)
      t.same(
        db.log.splice(0).filter((one) => one !== 'read'),
        ['write 0', 'write 0', 'write 0', 'write 15000'],
      )
      db.before = refuse
      const { endpoints, failures, isComplete } = await source.find()
      t.same([endpoints, failures.length, isComplete], [[OTHER, OWN], 1, undefined])
      db.before = () => {}
    }
  },
)

for (const [fault, reason] of [
  [refuse, 'ECONNREFUSED'],
  [hang, 'no response within 2000 ms (timeoutMs)'],
]) {
  t.test(`renewals that keep failing with ${reason} are reported until one succeeds`, async (t) => {
    const { advance, db, source } = register(t)
    await advance(20_000)
    db.before = fault
    await advance(14_000)
    t.equal(source.gyreRegistry.failure(), undefined)
    db.changes = 0
    await advance(60_000)
    t.equal(
      source.gyreRegistry.failure().message,
      `cannot write this member's entry in the seeds "shop" in Redis: ${reason}`,
    )
    t.equal(db.changes, 1)
    db.before = () => {}
    await advance(7_000)
    t.same([source.gyreRegistry.failure(), db.changes, db.log.at(-1)], [undefined, 2, 'write 0'])
    t.equal((await source.find()).isComplete, false)
  })
}

t.test(
  'a member that stops during a write deletes its entry afterwards, and sends no more',
  async (t) => {
    const { advance, db, withdraw } = register(t)
    let finish
    db.before = () => new Promise((resolve) => (finish = resolve))
    await advance(5_000)
    db.before = () => {}
    void withdraw()
    await advance(100)
    finish()
    await advance(60_000)
    t.same([db.log, [...db.rows.keys()]], [['write 0', 'write 0', 'remove'], [OTHER]])
  },
)

t.test('a member that stops during an outage sends no further request', async (t) => {
  const { advance, db, source, withdraw } = register(t)
  db.before = hang
  await advance(8_000)
  void source.find()
  void withdraw()
  await advance(60_000)
  t.same(db.log, ['write 0', 'write 0', 'write 0'])
  db.before = () => {}
  t.same((await source.find()).failures, [], 'an unknown client address is not a failure')
})

t.test(
  'invalid entries are ignored, and only a member on loopback uses loopback entries',
  async (t) => {
    const { db, source } = register(t)
    await source.find()
    db.rows.set('nonsense', 'a').set('10.0.0.3:1', '"b').set('127.0.0.1:1', 'c')
    t.same((await source.find()).endpoints, [OTHER, OWN])
    source.announce('127.0.0.1:2', 'local')
    t.same((await source.find()).endpoints, [OTHER, OWN, '127.0.0.1:1', '127.0.0.1:2'])
  },
)

for (const [title, overwrites, expected] of [
  ['a rival is named at its fourth overwrite, until it has stopped', 'xxxx....', '---rrr--'],
  ['a rival is named even if some writes miss it', 'x.x..xx.x', '------rrr'],
  ['occasional overwrites name no rival', 'xxx...xxx...x', '-------------'],
]) {
  t.test(title, async (t) => {
    const { advance, db, source } = register(t)
    await advance(20_000)
    db.changes = 0
    let named = ''
    for (const step of overwrites) {
      if (step === 'x') db.rows.set(OWN, 'r')
      await advance(5_000)
      named += source.gyreRegistry.rivalAt(OWN) ?? '-'
    }
    t.equal(named, expected)
    t.equal(db.changes, expected.match(/-+|r+/g).length - 1, 'each change causes a lookup')
    t.equal(source.gyreRegistry.rivalAt(OTHER), undefined)
  })
}

t.test('invalid options are rejected immediately', async (t) => {
  const common = [
    { name: undefined },
    { name: '' },
    { name: 'x'.repeat(257) },
    { timeoutMs: 0 },
    { ttl: 1 },
  ]
  for (const [create, client, own] of [
    [postgresSeeds, { query: hang }, [{ table: 'a;b' }, { pool: {} }, { query: undefined }]],
    [redisSeeds, { evaluate: hang }, [{ prefix: 1 }, { client: {} }, { evaluate: undefined }]],
  ]) {
    t.throws(() => create(), { code: 'BAD_OPTION' })
    t.doesNotThrow(() => create({ ...client, name: 'shop' }))
    for (const wrong of [...common, ...own]) {
      t.throws(() => create({ ...client, name: 'shop', ...wrong }), { code: 'BAD_OPTION' })
    }
  }
})

t.test('the functions `query` and `evaluate` receive names only as parameters', async (t) => {
  const calls = []
  const respond =
    (result) =>
    async (text, ...values) => {
      calls.push([text.includes('shop'), ...values.flat()])
      return result
    }
  const rows = [{ endpoint: OTHER, id: 'other', ip: null }]
  for (const [key, source] of Object.entries({
    shop: postgresSeeds({ name: 'shop', query: respond({ rows }) }),
    'my:shop': redisSeeds({ name: 'shop', prefix: 'my:', evaluate: respond([[OTHER, 'other']]) }),
  })) {
    t.same((await source.find()).endpoints, [OTHER])
    await source.announce(OWN, 'own')()
    t.same(calls.slice(-2), [
      [false, key, OWN, 'own', 0],
      [false, key, OWN, 'own'],
    ])
  }
})

t.test('a lookup reports a failed write, even if the entries can be read', async (t) => {
  const { advance, db, source } = register(t)
  db.before = () => db.log.at(-1) !== 'read' && refuse()
  await advance(5_000)
  const { endpoints, failures } = await source.find()
  t.same(endpoints, [OTHER, OWN])
  t.match(failures, { length: 1, 0: { message: /cannot write this member's entry/ } })
})

t.test('each kind of Redis client is asked for its address in its own way', async (t) => {
  const command = ['CLIENT', 'INFO']
  for (const [traits, method, expected] of [
    [{ status: 'ready' }, 'call', command],
    [{ isOpen: true }, 'sendCommand', [command]],
    [{ isOpen: true, masters: [] }, 'sendCommand', [undefined, false, command]],
    [{ isOpen: true, getMasterNode() {} }, 'sendCommand', [false, command]],
  ]) {
    let sent
    const send = async (...args) => {
      sent = args
      return args.flat().includes('EVAL') ? [] : 'id=7 addr=10.0.0.1:50000 laddr=10.0.0.9:6379 '
    }
    const client = {
      ...traits,
      [method]: send,
      eval: async () => [],
      duplicate() {},
      on: () => client,
    }
    t.equal((await redisSeeds({ client, name: 'shop' }).find()).ownIp, '10.0.0.1')
    t.strictSame(sent, expected)
  }
})
