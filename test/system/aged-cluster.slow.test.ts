import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import t from 'tap'
import '../support/children.js'

// A short version of `npm run test:soak -- aged`.

t.test(
  'failure detection and healing are as fast after 100 member replacements as in a new cluster',
  async (t) => {
    const args = ['test/system/aged-cluster.js', '--replacements', '100', '--samples', '21']
    await t.resolves(promisify(execFile)(process.execPath, args))
  },
)
