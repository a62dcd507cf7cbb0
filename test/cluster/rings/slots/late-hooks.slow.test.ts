import t from 'tap'
import { outcomeOf } from '../requests.js'
import { StateLedger, leaveAndExit, query, range } from '../slow-code.js'
import { withRings } from '../with-rings.js'

// Tests the hooks of a member that leaves while long polls ignore `own.moving`.

/** The default of `leaveMs`. */
const LEAVE_MS = 25_000

/** Starts a long poll in a share of the slots of member 0, and then lets that member leave. */
async function leaveWithPolls(world, rings, share) {
  world.node(0).cluster.on('fault', () => {})
  await world.sleep(1_000)
  const { owned } = rings[0]
  for (const slot of owned.slice(0, share * owned.length))
    void outcomeOf(rings[0].runSlot(slot, ({ signal }) => query(60_000, signal)))
  await leaveAndExit(world, 0)
  await world.until(() => rings[1].ownedCount === rings[1].slots, 10_000)
  await world.sleep(1_000)
}

for (const [share, connections, hookMs] of [
  [0.9, Infinity, 500],
  [0.9, 10, 300],
  [1, 10, 300],
]) {
  const hooks = `hooks of ${hookMs} ms on ${connections} connections`
  t.test(`a leave loses no state with ${hooks}, and polls in ${100 * share} % of 256 slots`, (t) =>
    withRings(2, { slots: 512 }, async (world, _, rings) => {
      const freeAt = range(Math.min(connections, 512)).fill(0)
      const waitMs = () => {
        const at = freeAt.indexOf(Math.min(...freeAt))
        freeAt[at] = Math.max(freeAt[at], world.now) + hookMs
        return freeAt[at] - world.now
      }
      const ledger = new StateLedger()
      for (const ring of rings) ledger.carry(ring, waitMs)
      await leaveWithPolls(world, rings, share)
      t.equal(ledger.lost.size, 0)
    }),
  )
}

t.test('a leave that gives up a run does not abort the hooks of its slot', (t) =>
  withRings(2, { slots: 4 }, async (world, _, rings) => {
    const finished = []
    const hook = (name) => async (own) => {
      await query(100, own.signal)
      finished.push(`${name} ${own.slot}`)
      return Buffer.of(1)
    }
    for (const ring of rings) {
      ring.carry({ release: hook('release'), acquire() {} })
      ring.finalize(hook('finalize'))
    }
    const expected = rings[0].owned.flatMap((slot) => [`release ${slot}`, `finalize ${slot}`])
    await leaveWithPolls(world, rings, 1)
    t.same(finished.toSorted(), expected.toSorted())
  }),
)

t.test('a lone member keeps no time for sending states, and finishes its jobs', (t) =>
  withRings(1, { slots: 256 }, async (world, _, [ring]) => {
    const ledger = new StateLedger()
    ledger.carry(ring)
    ledger.saveAtShutdown(ring)
    await world.sleep(1_000)
    const job = ({ signal }) => query(16_000, signal)
    const jobs = ring.owned.map((slot) => outcomeOf(ring.runSlot(slot, job)))
    await leaveAndExit(world, 0)
    t.same([...new Set(await Promise.all(jobs))], ['ok'])
  }),
)

t.test('a leave with too many slots for its pool of connections saves as many as it can', (t) =>
  withRings(2, { slots: 256 }, async (world, _, rings) => {
    const [connections, queryMs, queries] = [8, 600, 3]
    const freeAt = range(connections).fill(0)
    const arrived = new Set()
    async function release() {
      for (let i = 0; i < queries; i++) {
        const at = freeAt.indexOf(Math.min(...freeAt))
        freeAt[at] = Math.max(freeAt[at], world.now) + queryMs
        await query(freeAt[at] - world.now)
      }
      return Buffer.of(1)
    }
    const acquire = ({ slot }, state) => void (state && arrived.add(slot))
    for (const ring of rings) ring.carry({ release, acquire })
    await leaveWithPolls(world, rings, 0)
    const capacity = (connections * LEAVE_MS) / (queries * queryMs)
    t.ok(arrived.size > 0.9 * capacity, `${arrived.size} states, and time for ${capacity}`)
  }),
)
