import t from 'tap'
import { cacheOnRing } from '../../lib/cache/index.js'
import { simulate } from '../../sim/index.js'
import { fc } from '../support/fast-check.js'
import { rounds } from '../support/rounds.js'

const MEMBERS = 3
const delays = fc.oneof(fc.nat(3), fc.nat(60), fc.nat(500))
const steps = fc.array(
  fc.record({ member: fc.nat(MEMBERS - 1), isWrite: fc.boolean(), waitMs: delays }),
  { minLength: 40, maxLength: 80 },
)
const plans = fc.record({
  seed: fc.integer({ min: 1, max: 1_000 }),
  copyMs: fc.oneof(fc.constant(0), fc.nat(50), fc.nat(2_000)),
  loadsMs: fc.array(delays, { minLength: 1, maxLength: 5 }),
  steps,
})

t.test('a read is not older than a finished deletion', async (t) => {
  let reads = 0
  const property = fc.asyncProperty(plans, ({ seed, copyMs, loadsMs, steps: planned }) => {
    const network = { latency: { kind: 'lognormal', medianMs: 10, sigma: 0.8 } }
    return simulate({ nodes: MEMBERS, seed, network }, async (world) => {
      const rings = (await world.joinAll()).map((one) => one.ring('users', { slots: 4 }))
      await Promise.all(rings.map((ring) => ring.settled()))
      let [stored, loads] = [0, 0]
      const load = async () => {
        const value = stored
        await world.sleep(loadsMs[loads++ % loadsMs.length])
        return value
      }
      const caches = rings.map((ring) => cacheOnRing(ring, { load, copyMs }))
      const deletions = []
      const write = async (member) => {
        const value = ++stored
        await caches[member].delete('key')
        deletions.push(value)
      }
      const read = async (member) => {
        const oldest = Math.max(0, ...deletions)
        const value = await caches[member].get('key')
        reads++
        return value < oldest ? `member ${member} read ${value} instead of ${oldest}` : undefined
      }
      const operations = []
      for (const { member, isWrite, waitMs } of planned) {
        operations.push(isWrite ? write(member) : read(member))
        await world.sleep(waitMs)
      }
      const stale = (await Promise.all(operations)).filter(Boolean)
      if (stale.length > 0) throw new Error(stale.join('; '))
    })
  })
  await fc.assert(property, { numRuns: rounds(1_000, 60), endOnFailure: true })
  t.ok(reads > 1_000, `${reads} reads were checked`)
})
