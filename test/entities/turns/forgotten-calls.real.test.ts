import { spawnSync } from 'node:child_process'
import t from 'tap'
import { NEWEST_NODE } from '../../support/runtimes.js'

// Node.js 24 changed which async context a rejection is reported in, so both kinds are tested.
const RUNTIMES = { current: process.execPath, newest: NEWEST_NODE }
const CALLS = [
  'self after the end',
  'self that throws',
  'another entity from a task',
  'another entity after the turn',
]

for (const [version, node] of Object.entries(RUNTIMES)) {
  const skip = node === undefined && 'is not installed'
  t.test(`a call without await ends no process on the ${version} Node.js`, { skip }, async (t) => {
    for (const call of CALLS) {
      const args = ['test/entities/turns/forgotten-calls.js', call]
      const { status, stdout, stderr } = spawnSync(node!, args, {
        encoding: 'utf8',
        timeout: 60_000,
      })
      t.match({ status, stdout }, { status: 0, stdout: /^survived$/m }, call, { stderr })
    }
  })
}
