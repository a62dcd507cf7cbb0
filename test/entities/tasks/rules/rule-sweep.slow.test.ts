import t from 'tap'
import { rounds } from '../../../support/rounds.js'
import { runRules } from './rule-run.js'

for (const store of ['a database', 'the memory store']) {
  for (const hasFaults of [true, false]) {
    t.test(
      `changing rules hold on ${store}, ${hasFaults ? 'with' : 'without'} faults`,
      async (t) => {
        for (let seed = 1; seed <= rounds(30, 1); seed++) {
          const { violations, events } = await runRules(seed, store !== 'a database', hasFaults)
          t.same(violations, [], `seed ${seed}`)
          t.ok(events.includes('confirmed'), 'a rule has been confirmed')
        }
      },
    )
  }
}
