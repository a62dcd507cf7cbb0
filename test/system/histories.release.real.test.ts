import { spawnSync } from 'node:child_process'
import t from 'tap'
import '../support/children.js'
import { withoutNamespaces } from '../support/namespace.js'
import { noPostgres } from '../support/postgres.js'
import { noRedis } from '../support/redis.js'

// The run is long enough to start each kind of fault about once. `npm run test:soak -- histories` runs
// for ten minutes.

const skip = withoutNamespaces() || noPostgres || noRedis

t.test('no write is lost or applied twice under random faults', { skip }, async (t) => {
  const args = [
    '--import=./test/typescript.mjs',
    'test/system/histories/history.js',
    '--minutes',
    '0.6',
  ]
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  t.comment(stdout)
  t.equal(status, 0, stderr)
  const [, confirmed] = /confirmed: (\d+)/.exec(stdout) ?? []
  t.ok(Number(confirmed) > 200, 'enough writes were confirmed to reveal a loss')
})
