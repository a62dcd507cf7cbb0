import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { measureFleet } from '../../bench/fleet/scenario.js'
import { ClusterRing } from '../../lib/cluster/rings/cluster-ring.js'
import { simulate } from '../../sim/index.js'

// The short form of `npm run bench fleet`.

const SMALL = { members: 6, rings: 2, slots: 16, seed: 1 }

t.setTimeout(300_000)

t.test('no member of a fleet sends far more than the median member', async (t) => {
  const events = await measureFleet(simulate, { members: 24, rings: 1, slots: 1_024, seed: 1 })
  for (const [name, { failed, lostSlots, bytes }] of Object.entries<any>(events)) {
    t.same({ failed, lostSlots }, { failed: 0, lostSlots: 0 }, name)
    t.ok(bytes.busiest <= 5 * bytes.median, `${name}: ${bytes.busiest} and ${bytes.median} bytes`)
  }
})

t.test('the benchmark notices state that a handoff loses', async (t) => {
  const { carry } = ClusterRing.prototype
  t.capture(ClusterRing.prototype, 'carry', function (this: ClusterRing, hooks: any) {
    return carry.call(this, { ...hooks, release: () => undefined })
  })
  const { rollout } = await measureFleet(simulate, SMALL)
  t.match(rollout, { lostSlots: SMALL.rings * SMALL.slots, failed: 0 })
})

t.test('the benchmark notices requests that fail', async (t) => {
  const { route } = ClusterRing.prototype
  t.capture(ClusterRing.prototype, 'route', function (this: ClusterRing, name: string) {
    return Object.assign(route.call(this, name), { forward: () => Promise.reject(new Error()) })
  })
  const { rollout } = await measureFleet(simulate, SMALL)
  t.ok(rollout.requests > 0)
  t.equal(rollout.failed, rollout.requests)
})
