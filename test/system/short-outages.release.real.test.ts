import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import '../support/children.js'
import { withoutNamespaces } from '../support/namespace.js'
import { startLan } from './faulty-member/lan.js'

// With `minorityWaitMs: 0`, a member takes over some of its peers' slots in an outage of about three
// seconds. The simulator covers far more timings, and this test confirms the result.

const OUTAGES = 20
const NODES = 4
const skip = withoutNamespaces()

t.test("a short outage loses no healthy member's state", { skip }, async (t) => {
  // Flap damping would lengthen the suspicions, so that later outages would cause no takeover.
  const optionsOf = () => ({
    protocol: { flapDamping: false },
    carryOptions: { minorityWaitMs: 0 },
  })
  const lan = await startLan(t, { nodes: NODES, services: ['carry'], optionsOf })
  let contested = 0
  for (let round = 1; round <= OUTAGES; round++) {
    const victim = round % NODES
    const outageMs = 2_300 + Math.round((2_000 * (round - 1)) / (OUTAGES - 1))
    const healthy = (values) => values.filter((_, index) => index !== victim)
    const invalidations = async () =>
      healthy(await lan.statuses()).reduce((sum, status) => sum + status.invalidations, 0)
    await Promise.all(lan.members.map((member) => member('setCounts', round)))
    const [counts, earlier] = [healthy(await lan.counts()), await invalidations()]
    const heal = lan.partition([victim])
    await sleep(outageMs)
    heal()
    await sleep(12_000)
    t.strictSame(healthy(await lan.counts()), counts, `m${victim} was offline for ${outageMs} ms`)
    if ((await invalidations()) > earlier) contested++
  }
  t.ok(contested > 0, `${contested} outages have contested a healthy member's slot`)
})
