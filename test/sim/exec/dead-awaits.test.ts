import t from 'tap'
import { removeDeadAwaits } from '../../../sim/exec/dead-awaits.js'

const LIVE = 'async function live() { await work() }'

t.test('each await in a synchronous function is blanked without moving any code', async (t) => {
  const bundleWith = (word) =>
    `${LIVE}\nfunction wrapper() {\n  if (false) ${word} one()\n  if (false) ${word} two()\n}`
  t.equal(removeDeadAwaits(bundleWith('await')), bundleWith('     '))
})

t.test('a valid bundle and a bundle with another syntax error stay unchanged', async (t) => {
  for (const bundle of [LIVE, `${LIVE}\nconst = 1`]) t.equal(removeDeadAwaits(bundle), bundle)
})
