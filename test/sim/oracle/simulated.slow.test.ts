import t from 'tap'
import { rounds } from '../../support/rounds.js'
import { simulatedVerdict } from './simulated-verdict.js'
import { TRIALS } from './trials.js'

// processes.release.real.test.ts checks that real processes give the expected verdicts.
for (const [name, trial] of Object.entries(TRIALS)) {
  t.test(`the simulator finds the bug of ${name}, and passes its correction`, async (t) => {
    for (let seed = 1; seed <= rounds(20, 1); seed++) {
      for (const version of ['buggy', 'fixed']) {
        t.equal(
          await simulatedVerdict(t, name, version, seed),
          trial[version],
          `${version}, seed ${seed}`,
        )
      }
    }
  })
}
