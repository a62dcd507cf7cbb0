import { spawnSync } from 'node:child_process'
import t from 'tap'

const CALLS = [
  'self after the end',
  'self that throws',
  'another entity from a task',
  'another entity after the turn',
]

t.test('a call without await ends no process', async (t) => {
  for (const call of CALLS) {
    const args = ['test/entities/turns/forgotten-calls.js', call]
    const { status, stdout, stderr } = spawnSync(process.execPath, args, {
      encoding: 'utf8',
      timeout: 60_000,
    })
    t.match({ status, stdout }, { status: 0, stdout: /^survived$/m }, call, { stderr })
  }
})
