import t from 'tap'
import { postgresLeases } from '../../lib/databases/postgres/index.js'
import { redisLeases } from '../../lib/databases/redis/index.js'
import { joinCluster } from '../../lib/index.js'
import { LEASE_DATABASES, LeaseFleet } from '../support/lease-fleet.js'
import { until } from '../support/until.js'

const gyre = { joinCluster, postgresLeases, redisLeases }
const MEMBERS = 16
const SLOTS = 1_024
const RENEWALS = 3

t.jobs = LEASE_DATABASES.length

for (const { name, skip, open } of LEASE_DATABASES) {
  t.test(
    `a deploy at most doubles the statements of an idle ring in ${name}`,
    { skip },
    async (t) => {
      const database = await open(t)
      // The long lease allows for a busy machine.
      const fleet = new LeaseFleet(database, { slots: SLOTS, stopAfterMs: 5_000 })
      t.teardown(() => fleet.close())
      /** Returns the number of statements that renew every lease once, which does not depend on timing. */
      async function statementsPerRenewal(): Promise<number> {
        const counts = Object.assign(database.counts, { statements: 0, leases: 0 })
        await until(() => counts.leases >= RENEWALS * SLOTS)
        return Math.round((counts.statements * SLOTS) / counts.leases)
      }

      await fleet.add(gyre, MEMBERS)
      const afterStart = await statementsPerRenewal()
      for (let step = 0; step < 4; step++) await fleet.replace(gyre, MEMBERS / 4)
      const afterDeploy = await statementsPerRenewal()

      const tokens = fleet.members.flatMap(({ ring }) => {
        return ring.owned.map((slot) => ring.runSlot(slot, ({ token }) => token))
      })
      const terms = new Set(await Promise.all(tokens)).size
      t.ok(terms > 4 * MEMBERS, `the deploy has left ${terms} terms`)
      t.ok(afterDeploy <= 2 * afterStart, `${afterStart} statements, and then ${afterDeploy}`)
      t.ok(afterDeploy <= 2 * MEMBERS, 'a member renews its terms together')
      t.same([...fleet.contested], [])
    },
  )
}
