import t from 'tap'
import { checkRollingRestart } from '../system/busy-deploy/rolling-restart.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

const [OLD, NEW] = [built(PREVIOUS_RELEASE), process.cwd()]
const CHANGES = [
  ['an update from', 'route', [OLD, NEW]],
  ['an update from', 'http', [OLD, NEW]],
  ['a rollback to', 'route', [NEW, OLD]],
]

t.setTimeout(300_000)
// Each service needs up to half of a core, and members that are starved of CPU time fail requests.
t.jobs = 2
for (const [change, layer, builds] of CHANGES) {
  const title = `${change} ${nameOf(PREVIOUS_RELEASE)} fails no ${layer} request with handlers of 2 s`
  t.test(title, { timeout: 300_000 }, (t) =>
    checkRollingRestart(t, { handlerMs: 2_000, layer, builds }),
  )
}
