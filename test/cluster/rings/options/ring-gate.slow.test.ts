import t from 'tap'
import { GyreError, type RingCandidate } from '../../../../lib/index.js'
import { withMembers } from '../../../entities/members.js'

const OPTIONS = { slots: 8 }

for (const otherRings of [0, 40]) {
  t.test(`only gates see a member on standby, with ${otherRings} other rings`, (t) =>
    withMembers(3, async ({ clusters: [a, b, c] }, world) => {
      let seen: readonly RingCandidate[] = []
      let standby = true
      for (let i = 0; i < otherRings; i++) b.ring(`another ring ${i}`, { slots: 1 })
      const host = a.ring('jobs', OPTIONS, (others) => ((seen = others), { standby: false }))
      const labelled = b.ring('jobs', OPTIONS, () => ({ standby, label: 'b' }))
      const caller = c.ring('jobs', OPTIONS, () => ({ standby: true }))
      await world.sleep(3_000)
      t.same([host.owned.length, host.peers.members, seen.length], [8, [], 1])
      t.match(seen, [{ member: { id: b.id }, standby: true, label: 'b', slots: 8 }])
      t.equal(caller.owner('key')?.member.id, a.id)
      standby = false
      labelled.reviewGate()
      await world.until(() => labelled.owned.length > 0, 5_000)
    }),
  )
}

t.test('a member on standby without a label follows a later generation', (t) =>
  withMembers(2, async ({ clusters: [a, b], faults }, world) => {
    const caller = b.ring('jobs', OPTIONS, () => ({ standby: true }))
    a.ring('jobs', { slots: 4, generation: 1 })
    await world.sleep(3_000)
    t.same([caller.slots, caller.owner('key')?.member.id, faults], [4, a.id, []])
  }),
)

t.test('a gate that fails is reported, and its previous decision stays in effect', (t) =>
  withMembers(1, async ({ clusters: [cluster], faults }) => {
    t.throws(() => cluster.ring('jobs', {}, 1 as never), { code: 'BAD_OPTION' })
    const ring = cluster.ring('jobs', OPTIONS, () => JSON.parse('{'))
    const invalid = [undefined, { standby: false, label: 'a b' }, { standby: false, ignored: 1 }]
    for (const result of invalid) cluster.ring('jobs', {}, () => result as never).reviewGate()
    t.same(
      faults.map(({ code }) => code),
      ['HANDLER_FAILED', ...invalid.map(() => 'BAD_OPTION')],
    )
    t.same([cluster.self.rings, ring.closed], [[], false])
  }),
)

t.test('a decision that could not be announced is announced by the next review', (t) =>
  withMembers(1, async ({ clusters: [cluster], faults }) => {
    const { traits } = (cluster as any).components.rings.deps
    traits.changeRings = () => {
      throw new GyreError('META_TOO_OFTEN', 'injected')
    }
    const ring = cluster.ring('jobs', OPTIONS, () => ({ standby: false }))
    t.same([faults[0].code, cluster.self.rings], ['META_TOO_OFTEN', []])
    delete traits.changeRings
    ring.reviewGate()
    t.equal(cluster.self.rings.length, 1)
  }),
)
