import t from 'tap'
import { simulate } from '../../sim/index.js'
import { BLOCKS } from './blocks.js'

// Runs the health check of docs/operations/member-failures.md.

const { code } = BLOCKS.find(({ where }) => where.includes('/member-failures.md'))
const withdrawWhileUnhealthy = new Function(`return ${code}`)()

const throwing = () => {
  throw new Error('the disk is full')
}
const hanging = () => new Promise(() => {})
const failing = () => false

function withChecks(nodes, body) {
  return simulate({ nodes, seed: 1 }, async (world) => {
    const checks = []
    const withdrawn = new Set()
    const rings = (await world.joinAll()).map((cluster, index) => {
      const ring = cluster.ring('work', { slots: 16 })
      const setWithdrawn = ring.setWithdrawn.bind(ring)
      ring.setWithdrawn = (isWithdrawn) => {
        withdrawn[isWithdrawn ? 'add' : 'delete'](index)
        if (withdrawn.size === nodes) t.fail('every member is withdrawn')
        return setWithdrawn(isWithdrawn)
      }
      void world.node(index).run(() => withdrawWhileUnhealthy(ring, () => checks[index]?.()))
      return ring
    })
    await body(async (...wanted) => {
      checks.splice(0, nodes, ...wanted)
      await world.sleep(15_000)
      return rings.map(({ owned }) => owned.length > 0)
    }, world)
  })
}

t.test('a member whose check throws, hangs or fails has no slots until it recovers', (t) =>
  withChecks(3, async (ownersWith) => {
    t.same(await ownersWith(throwing), [false, true, true])
    t.same(await ownersWith(undefined, hanging), [true, false, true])
    t.same(await ownersWith(undefined, undefined, failing), [true, true, false])
    t.same(await ownersWith(), [true, true, true])
  }),
)

t.test('the health check never withdraws every member', (t) =>
  withChecks(2, async (ownersWith, world) => {
    t.same(await ownersWith(failing, failing), [true, true], 'both fail together')
    t.same(await ownersWith(failing), [false, true])
    t.same(await ownersWith(failing, failing), [true, true], 'the second fails later')
    await ownersWith(failing)
    world.crash(1)
    t.ok((await ownersWith(failing))[0], 'the only healthy member crashes')
  }),
)
