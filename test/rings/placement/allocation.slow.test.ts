import { execFileSync } from 'node:child_process'
import t from 'tap'
import '../../support/children.js'

t.test('lookups do not allocate for any kind of key', async (t) => {
  const env = { PATH: process.env.PATH }
  const args = ['--single-threaded', 'test/rings/placement/allocation-probe.js']
  const printed = execFileSync(process.execPath, args, { encoding: 'utf8', env })
  const figures = JSON.parse(printed) as Record<string, number>
  for (const [kind, bytes] of Object.entries(figures))
    t.ok(bytes < 1, `${kind}: ${bytes} bytes each`)
  t.equal(Object.keys(figures).length, 5)
})
