import t from 'tap'
import '../support/children.js'
import { run } from '../package/consumers/project.js'

// Checks that the generated documents match the current code and measurements.

t.test('the figures in the documentation match the latest measurements', async (t) => {
  const args = ['--import=./test/typescript.mjs', 'bench/pages/measured-page.js']
  await t.resolves(run(process.execPath, args))
})
