import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import t from 'tap'
import '../support/children.js'

// Runs test/system/broken-networks.js against the built package, using one ring mode for each
// combination of network fault and start time. `npm run test:soak -- broken-networks` runs all
// three modes.

const run = promisify(execFile)

t.test(
  'a ring works in every partially broken network, and a member reports the cause',
  async (t) => {
    const table = run(process.execPath, ['test/system/broken-networks.js', '--short'])
    const { stdout, stderr, code = 0 } = await table.catch((error) => error)
    t.equal(code, 0, 'the program succeeds', { stderr })
    const cells = stdout.trimEnd().split('\n').slice(1)
    t.equal(cells.length, 28)
    for (const cell of cells) t.match(cell, /^well/, cell)
  },
)
