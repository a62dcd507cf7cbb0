import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import t from 'tap'
import '../../support/children.js'

// Checks that the simulator finds and shrinks every injected bug. The test uses the built package
// for speed.

const run = promisify(execFile)

t.test(
  'a small sweep finds each injected bug with the expected check, and shrinks the failure',
  async (t) => {
    const args = ['dist/lib/cli/main.js', 'sim', 'run', 'negative-controls', '--json']
    const { stdout } = await run(process.execPath, args, { maxBuffer: 1e8 })
    const { ok, rows } = JSON.parse(stdout) as {
      readonly ok: boolean
      readonly rows: readonly { what: string; measured: string; gate: string; ok: boolean }[]
    }
    for (const row of rows) t.ok(row.ok, `${row.what}: ${row.measured}, ${row.gate}`)
    t.ok(rows.length > 50)
    t.ok(ok)
  },
)
