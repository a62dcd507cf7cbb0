import t from 'tap'
import { noPostgres } from '../support/postgres.js'
import { checkEntityRollout } from './entity-rollout.js'
import { nameOf, UPDATED_RELEASES } from './releases.js'

// The trials mostly wait for handoffs, so they run at the same time.
t.jobs = 2

for (const commit of UPDATED_RELEASES) {
  for (const system of ['memory', 'postgres'] as const) {
    const title = `an update from ${nameOf(commit)} and a rollback apply every call once (${system})`
    const skip = system === 'postgres' && noPostgres
    t.test(title, { skip }, (t) => checkEntityRollout(t, commit, system))
  }
}
