import { readFileSync } from 'node:fs'
import t from 'tap'
import '../support/children.js'
import { surface } from '../surface.js'
import { run } from '../package/consumers/project.js'

// Checks that the generated documents match the current code and measurements.

t.test('the public API matches test/surface.md', async (t) => {
  t.equal(
    surface(),
    readFileSync('test/surface.md', 'utf8'),
    'run `npm run surface` if the change is intended',
  )
})

t.test('the figures in the documentation match the latest measurements', async (t) => {
  const args = ['--import=./test/typescript.mjs', 'bench/pages/measured-page.js']
  await t.resolves(run(process.execPath, args))
})
