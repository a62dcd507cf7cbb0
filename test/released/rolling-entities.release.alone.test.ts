import t from 'tap'
import { noPostgres } from '../support/postgres.js'
import { checkEntityRollout } from './entity-rollout.js'
import { nameOf, PREVIOUS_RELEASE } from './releases.js'

// The trials mostly wait for handoffs, so they run at the same time.
t.jobs = 2

const commit = PREVIOUS_RELEASE
for (const system of ['memory', 'postgres'] as const) {
  const title = `an update from ${nameOf(commit)} and a rollback apply every call once (${system})`
  const skip = system === 'postgres' && noPostgres
  t.test(title, { skip }, (t) => checkEntityRollout(t, commit, system))
}
