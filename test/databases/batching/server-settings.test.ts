import t from 'tap'
import { postgresStore } from '../../../lib/databases/postgres/index.js'
import { redisStore } from '../../../lib/databases/redis/index.js'
import type { EntityStore } from '../../../lib/entities/index.js'
import { serversOf } from '../../../lib/entities/stores/built-in-store.js'

/** Opens a table, and resolves with the risks that a host would find. */
async function risksOf(store: EntityStore): Promise<string[]> {
  const ring = { peers: { fault() {} } }
  store.open({ type: 'carts', ring } as never)
  return (await Promise.all([...serversOf(ring)].map((find) => find()))).flat()
}

function postgresWith(settings: object, mayLoseWrites?: boolean): EntityStore {
  return postgresStore({ query: async () => ({ rows: [{ ...settings }] }), mayLoseWrites })
}

function redisWith(info: string, mayLoseWrites?: boolean): EntityStore {
  return redisStore({ evaluate: async () => info, mayLoseWrites })
}

const UNSAFE_POSTGRES = { fsync: 'off', unlogged: 'carts, users' }
const UNSAFE_REDIS = 'aof_enabled:0\r\nmaxmemory_policy:allkeys-lru\r\n'

t.test('each unsafe setting is named with its remedy', async (t) => {
  t.same(await risksOf(postgresWith(UNSAFE_POSTGRES)), [
    'the server has fsync=off (set fsync = on, reload, and run sync on its host)',
    'a crash empties unlogged tables (run ALTER TABLE with SET LOGGED on carts, users)',
  ])
  t.match(await risksOf(redisWith(UNSAFE_REDIS)), [
    /^the server has appendonly no \(do not restart .*CONFIG SET appendonly yes/,
    'the server evicts keys with allkeys-lru (set maxmemory-policy noeviction)',
  ])
})

t.test('safe settings are no risk, and mayLoseWrites accepts any server', async (t) => {
  const stores = [
    postgresWith({ fsync: 'on', unlogged: null }),
    redisWith('aof_enabled:1\r\nmaxmemory_policy:volatile-lru\r\n'),
    postgresWith(UNSAFE_POSTGRES, true),
    redisWith(UNSAFE_REDIS, true),
    redisWith('', true),
  ]
  for (const store of stores) t.same(await risksOf(store), [])
})

t.test('a response to INFO that omits a setting hides it', async (t) => {
  await t.rejects(risksOf(redisWith('maxmemory_policy:noeviction')), /lacks aof_enabled/)
  await t.rejects(risksOf(redisWith('aof_enabled:1')), /lacks maxmemory_policy/)
  t.match(await risksOf(redisWith('aof_enabled:0')), [/appendonly no/], 'a known risk comes first')
})

t.test('mayLoseWrites must be a boolean', async (t) => {
  const refusal = { code: 'BAD_OPTION', message: /mayLoseWrites: expected a boolean/ }
  t.throws(() => postgresWith({}, 'false' as never), refusal)
  t.throws(() => redisWith('', 1 as never), refusal)
})

t.test('a table knows whether its latest commit has met a read-only server', async (t) => {
  let error: Error
  const fail = (): Promise<never> => Promise.reject(error)
  const stores = [
    [postgresStore({ query: fail }), Object.assign(new Error('cannot execute'), { code: '25006' })],
    [redisStore({ evaluate: fail }), new Error("READONLY You can't write")],
  ] as const
  for (const [store, readOnly] of stores) {
    const table = store.open({ type: 'carts' } as never)
    for (error of [readOnly, new Error('connection refused')]) {
      await t.rejects(table.commit('ann', undefined), error)
      t.equal(table.isReadOnly?.(), error === readOnly)
    }
  }
})
