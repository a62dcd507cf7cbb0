import { readFileSync } from 'node:fs'
import t from 'tap'
import { sweep } from './sweep-process.js'

// The short forms of `npm run test:soak -- planned-changes single-faults`.

t.test('planned changes fail no request and lose no state of a busy service', async (t) => {
  const { code, output } = await sweep('changes', '1..25', '123')
  t.equal(code, 0, output)
})

// Each of these plans comes from a rare failure, which the fixed seeds do not contain.
const REGRESSIONS = { changes: 'regressions.json', faults: 'faults/regressions.json' }
for (const [name, file] of Object.entries(REGRESSIONS)) {
  const plans = JSON.parse(readFileSync(`test/system/service-sweeps/${file}`, 'utf8'))
  for (const [title, plan] of Object.entries(plans)) {
    t.test(title, async (t) => {
      const { code, output } = await sweep(name, JSON.stringify(plan))
      t.equal(code, 0, output)
    })
  }
}

t.test("one member's fault loses no state of a healthy member", async (t) => {
  const { code, output } = await sweep('faults', '1..25')
  t.equal(code, 0, output)
})

t.test('a sweep fails if it has not played every kind of fault', async (t) => {
  const { code, output } = await sweep('faults', '1', '--min-count', '1')
  t.equal(code, 1)
  t.match(output, /0 of 1 plans fail.*the count of fault "[a-z ]+" is 0, but must be at least 1/s)
})
