import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { LEASE_DATABASES, LeaseFleet } from '../support/lease-fleet.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

// Members of the previous release and of the current build share one lease store. Handoffs alone would
// be safe with any store, so an isolated member of each build requests every slot throughout.

const [old, now] = await Promise.all([loadBuild(built(PREVIOUS_RELEASE)), loadBuild(process.cwd())])
const MEMBERS = 4
const SLOTS = 128

t.jobs = LEASE_DATABASES.length

for (const { name, skip, open } of LEASE_DATABASES) {
  const title = `no slot in ${name} has two owners in an update from ${nameOf(PREVIOUS_RELEASE)} and a rollback`
  t.test(title, { skip }, async (t) => {
    // The long lease allows for a busy machine.
    const fleet = new LeaseFleet(await open(t), { slots: SLOTS, stopAfterMs: 4_000 })
    t.teardown(() => fleet.close())
    await fleet.add(old, MEMBERS)
    const rivals = [await fleet.addRival(old), await fleet.addRival(now)]
    const won: number[] = []
    for (const ring of rivals) ring.on('acquire', ({ slots }) => void won.push(...slots))

    for (const gyre of [now, old]) {
      for (let step = 0; step < MEMBERS; step++) await fleet.replace(gyre, 1)
    }
    t.same(won, [], 'the store has denied every request of the isolated members')
    t.same(fleet.faults, [])

    // Both builds now compete for the expiring leases of both builds.
    await fleet.replace(now, 2)
    await Promise.all(fleet.members.map(({ cluster }) => cluster.close()))
    await until(() => new Set(won).size === SLOTS)
    t.same([...fleet.contested], [])
  })
}
