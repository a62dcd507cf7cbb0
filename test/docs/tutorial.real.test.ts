import t from 'tap'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { followTutorial } from './tutorial-reader.js'

// Follows each tutorial from top to bottom, and compares the real output with the documented
// output. Only the port numbers and the URL of the database are changed.

t.setTimeout(600_000)
t.test('every step of the tutorial about jobs produces the documented output', (t) => {
  return followTutorial(t, { page: 'docs/tutorial-jobs.md' })
})

t.test('every step of the tutorial about entities produces the documented output', async (t) => {
  const database = noPostgres === undefined ? await startPostgres() : undefined
  t.teardown(() => database?.stop())
  await followTutorial(t, {
    page: 'docs/tutorial.md',
    store: database?.url,
  })
})
