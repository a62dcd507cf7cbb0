import t from 'tap'
import { noPostgres } from '../support/postgres.js'
import { checkEntityRollout } from './entity-rollout.js'
import { nameOf, PREVIOUS_RELEASE, RELEASES_WITH_ENTITIES } from './releases.js'

// Hosts that are older than the previous release must either work, or get an error that names the
// release to install first. A change that retires one of their protocols must test that error here.

t.jobs = 2

for (const commit of RELEASES_WITH_ENTITIES.filter((one) => one !== PREVIOUS_RELEASE)) {
  for (const system of ['memory', 'postgres'] as const) {
    const title = `members of ${nameOf(commit)} host entities beside the current build (${system})`
    const skip = system === 'postgres' && noPostgres
    t.test(title, { skip }, (t) => checkEntityRollout(t, commit, system))
  }
}
