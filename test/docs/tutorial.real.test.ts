import t from 'tap'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { NODE_WITH_SQLITE, noSqlite } from '../support/runtimes.js'
import { followTutorial } from './tutorial-reader.js'

// Follows each tutorial from top to bottom, and compares the real output with the documented
// output. Only the port numbers and the URL of the database are changed.

t.setTimeout(600_000)
t.test('every step of the tutorial about jobs produces the documented output', (t) => {
  return followTutorial(t, { page: 'docs/tutorial-jobs.md', node: process.execPath })
})

t.test(
  'every step of the tutorial about entities produces the documented output',
  { skip: noSqlite },
  async (t) => {
    const database = noPostgres === undefined ? await startPostgres() : undefined
    t.teardown(() => database?.stop())
    await followTutorial(t, {
      page: 'docs/tutorial.md',
      node: NODE_WITH_SQLITE!,
      store: database?.url,
    })
  },
)
