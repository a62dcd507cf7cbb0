import { spawnSync } from 'node:child_process'
import t from 'tap'
import { entryOf } from './sim/exec/programs.js'

const ACCEPTED = [
  "import * as fc from 'fast-check'",
  'await fc.assert(property)',
  'await t.resolves(fc.assert(property))',
  'fc.property(fc.nat(), holds)',
]
const REJECTED = [
  "import { assert } from 'fast-check'",
  'fc.assert(property)',
  'void fc.check(property)',
  't.ok(fc.sample(numbers))',
  't.resolves(fc.assert(property))',
  'await t.ok(fc.check(property))',
  'await t.doesNotThrow(() => fc.assert(property))',
]

t.test('the linter rejects a call of fast-check that is not awaited', async (t) => {
  const lines = [...ACCEPTED, ...REJECTED]
  const file = entryOf(t, { 'properties.js': lines.join('\n') })
  const args = ['node_modules/oxlint/bin/oxlint', '-c', 'oxlint.config.js', '-f', 'unix', file]
  const { stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  const reports = stdout.matchAll(/:(\d+):\d+: .*Error\/gyre\(await-fast-check\)/g)
  t.same([...reports].map(([, line]) => lines[line - 1]).toSorted(), REJECTED.toSorted())
})
