import t from 'tap'
import { noPostgres } from '../support/postgres.js'
import { checkEntityRollout } from './entity-rollout.js'
import { nameOf, UPDATED_RELEASE } from './releases.js'

// The trials mostly wait for handoffs, so they run at the same time.
t.jobs = 2

for (const system of ['memory', 'postgres'] as const) {
  const title = `an update from ${nameOf(UPDATED_RELEASE)} and a rollback apply every call once (${system})`
  const skip = system === 'postgres' && noPostgres
  t.test(title, { skip }, (t) => checkEntityRollout(t, UPDATED_RELEASE, system))
}
