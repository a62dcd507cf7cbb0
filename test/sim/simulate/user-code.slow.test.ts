import t from 'tap'
import { perform } from '../../../sim/runs/perform.js'
import { modulePlan } from '../../../sim/runs/module-run.js'
import { USER_CODE_SWEEPS } from '../../self-tests/user-code/user-code-sweeps.js'
import { rounds } from '../../support/rounds.js'
import { call } from '../../support/sim-terminal.js'

// This test runs only a few seeds. `npm run test:soak` runs 2,000 seeds of each simulation.

for (const [name, simulation] of USER_CODE_SWEEPS) {
  t.test(`${name} conserves state, makes progress and leaks nothing`, async (t) => {
    for (let seed = 1; seed <= rounds(10, 1); seed++) {
      const { violations } = await perform(modulePlan(name, simulation, seed), seed)
      t.same(violations, [], `seed ${seed}`)
    }
  })
}

t.test('a slot whose acquire hook has failed may be released without state', async (t) => {
  const name = 'user-code-lease'
  const { violations } = await perform(modulePlan(name, USER_CODE_SWEEPS.get(name)!, 7), 7)
  t.same(violations, [])
})

t.test('the command lists and sweeps the shipped simulations', async (t) => {
  t.match(
    (await call(['list', 'simulations'])).out.join('\n'),
    /user-code-lease +in lease mode, application callbacks misbehave/,
  )
  const swept = await call(['sweep', 'user-code-available', '--seeds', '3..3', '--jobs', '1'])
  t.equal(swept.code, 0)
  t.match(swept.out.join('\n'), /1 of 1 runs/)
})
