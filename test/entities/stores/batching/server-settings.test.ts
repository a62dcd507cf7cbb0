import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { postgresStore } from '../../../../lib/adapters/postgres/index.js'
import { redisStore } from '../../../../lib/adapters/redis/index.js'
import type { EntityStore } from '../../../../lib/entities/index.js'

/** Uses two tables of the store, and resolves with what has been logged. */
async function warningsOf(store: EntityStore): Promise<string[]> {
  const logged: string[] = []
  const cluster = {
    log: (level: string, _: object, text: string) => logged.push(`${level}: ${text}`),
  }
  const tables = ['a', 'b'].map((type) => store.open({ type, cluster } as never))
  for (let round = 0; round < 2; round++) {
    await Promise.all(tables.map((table) => table.due(0, { limit: 1 })))
    await nextTurn()
  }
  return logged
}

function postgresWith(settings: () => Record<string, string>): EntityStore {
  return postgresStore({
    query: async (text) => ({ rows: [text.includes("'fsync'") ? settings() : { layout: '1' }] }),
  })
}

function redisWith(info: () => string): EntityStore {
  return redisStore({ evaluate: async (script) => (script.includes("'INFO'") ? info() : ['1']) })
}

t.test('unsafe settings cause one warning, which names the remedy for each', async (t) => {
  t.same(await warningsOf(postgresWith(() => ({ fsync: 'off', synchronous_commit: 'off' }))), [
    'warn: the PostgreSQL table gyre_entities can lose acknowledged calls, because the server has fsync=off (set fsync = on), and because the server has synchronous_commit=off (set synchronous_commit = on)',
  ])
  t.same(await warningsOf(redisWith(() => 'aof_enabled:0\r\nmaxmemory_policy:allkeys-lru\r\n')), [
    'warn: Redis with the prefix "gyre:entities:" can lose acknowledged calls, because the server has appendonly no (set appendonly yes and appendfsync always), and because the server evicts keys with allkeys-lru (set maxmemory-policy noeviction)',
  ])
})

t.test('safe or hidden settings cause no warning and no failure', async (t) => {
  const hidden = (): never => {
    throw new Error('permission denied')
  }
  const stores = [
    postgresWith(() => ({ fsync: 'on', synchronous_commit: 'local' })),
    postgresWith(hidden),
    redisWith(() => 'aof_enabled:1\r\nmaxmemory_policy:volatile-lru\r\n'),
    redisWith(() => ''),
    redisWith(hidden),
  ]
  for (const store of stores) t.same(await warningsOf(store), [])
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
