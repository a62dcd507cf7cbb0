import t from 'tap'
import { rounds } from '../../support/rounds.js'
import { isSoak } from '../../support/soak.js'
import { type Plan, STYLES, runDeployment } from './version-run.js'

/** Every twelve consecutive seeds cover all combinations. */
function planOf(seed: number): Plan {
  const store = seed % 2 === 0 ? 'memory' : 'database'
  return { seed, style: STYLES[seed % 3], store, balance: seed % 4 < 2 }
}

t.test('a new version is deployed without a failed call, and without lost work', async (t) => {
  const total = { calls: 0, misplacedSlots: 0, slowestMs: 0 }
  for (let seed = 1; seed <= rounds(48, 2); seed++) {
    const plan = planOf(seed)
    const { violations, calls, misplacedSlots, slowestMs } = await runDeployment(plan)
    t.same(violations.slice(0, 5), [], JSON.stringify(plan))
    total.calls += calls
    total.misplacedSlots += misplacedSlots
    total.slowestMs = Math.max(total.slowestMs, Math.round(slowestMs))
  }
  t.comment(JSON.stringify(total))
  t.ok(total.misplacedSlots > 0, 'old hosts have received newer records')
})

if (isSoak) {
  t.test('the sweep notices if slots stay on hosts that cannot run them', async (t) => {
    const plan = { seed: 1, style: 'canary', store: 'database', balance: false } as const
    const { violations } = await runDeployment({ ...plan, ignoresVersions: true })
    t.match(violations.join('\n'), /its owner runs version 1/)
  })
}
