import { spawnSync } from 'node:child_process'
import t from 'tap'
import '../base/children.js'
import { withoutNamespaces } from './namespace.js'
import { noPostgres } from './postgres.js'
import { noRedis } from './redis.js'

// `npm run test:soak` runs the same test for ten minutes.

const skip = withoutNamespaces() || noPostgres || noRedis

t.test('no write is lost or applied twice under random faults', { skip }, async (t) => {
  const args = ['--import=./test/typescript.mjs', 'test/histories/history.js', '--minutes', '1']
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  t.comment(stdout)
  t.equal(status, 0, stderr)
  const [, confirmed] = /confirmed: (\d+)/.exec(stdout) ?? []
  t.ok(Number(confirmed) > 200, 'enough was written to find a loss')
})
