import { pathToFileURL } from 'node:url'
import t from 'tap'
import { noPostgres } from '../support/postgres.js'
import { noRedis } from '../support/redis.js'
import { NO_VIOLATIONS, runParts } from './process-trials.js'

// Kills and restarts real processes that host entities. `npm run test:soak -- entity-kills` runs the
// same code with 100 kills for each store, and so does `sqlite-kills`.

// The trials mostly wait for failovers, so they run at the same time.
t.jobs = 4

// One kill happens in a cluster of two members, and the others in a cluster of three.
for (const [store, kills, skip] of [
  ['memory', 3, undefined],
  ['redis', 1, noRedis],
  ['postgres', 1, noPostgres],
] as const) {
  t.test(`kill -9 loses nothing and fails no call (${store})`, { skip }, async (t) => {
    const settings = ['parts=kills', `stores=${store}`, `kills=${kills}`]
    const [code, results, log] = await runParts(...settings)
    t.equal(code, 0, log)
    t.has(results.kills[store].at(-1), { members: 2, kills: 1 })
    for (const run of results.kills[store]) {
      t.has(run, NO_VIOLATIONS)
      t.ok(run.calls > 0)
    }
  })
}

t.test('killing one or all of four processes on a SQLite file loses nothing', async (t) => {
  const [code, results, log] = await runParts('parts=sqliteKills', 'kills=1')
  t.equal(code, 0, log)
  const { sqlite } = results.sqliteKills
  t.has(sqlite, { members: 4, kills: 1, totalKills: 1, ...NO_VIOLATIONS })
  t.ok(sqlite.calls > 200)
})

t.test('a store that loses data fails the same trial', async (t) => {
  const [code, results, log] = await runParts('parts=kills', 'stores=forgetful', 'kills=1')
  t.equal(code, 1, log)
  t.ok(results.kills.forgetful.at(-1).lost > 0)
})

t.test('the checker counts each kind of violation', async (t) => {
  const { checkHistory } = await import(pathToFileURL('bench/entities/history.js').href)
  const first = { key: 'k', id: 'a', start: 0, end: 1, length: 1 }
  const second = { key: 'k', id: 'b', start: 2, end: 4, length: 2 }
  const read = (start: number, length: number, last: string | null): object => {
    return { key: 'k', start, end: start + 1, length, last }
  }
  const cases: Record<string, readonly [object[], string[], object]> = {
    'a correct history': [[first, second, read(0, 0, null), read(3, 1, 'a')], ['a', 'b', 'c'], {}],
    'a lost write': [[first, second], ['a'], { lost: 1 }],
    'a duplicated write': [[first, second], ['a', 'b', 'b'], { duplicated: 1 }],
    'a failed call': [[{ ...first, error: 'DEADLINE' }], [], { failed: 1 }],
    'a stale read': [[first, second, read(5, 1, 'a')], ['a', 'b'], { inconsistent: 1 }],
    'a read of uncommitted data': [[first, read(5, 2, 'x')], ['a'], { inconsistent: 1 }],
    'reordered writes': [[first, second], ['b', 'a'], { inconsistent: 2 }],
  }
  for (const [name, [operations, list, expected]] of Object.entries(cases)) {
    t.has(checkHistory(operations, { k: list }), { ...NO_VIOLATIONS, ...expected }, name)
  }
})
