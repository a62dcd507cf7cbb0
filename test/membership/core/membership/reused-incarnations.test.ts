import t from 'tap'
import { ALIVE, SUSPECT } from '../../../../lib/membership/core/index.js'
import { alive, nameOf, Rig } from '../rig.js'

t.test('a member overrides an earlier process that had its incarnation and address', async (t) => {
  const rig = new Rig().start('b')
  const incarnation = rig.incarnation('a')
  rig.receive('b', { updates: [alive('a', incarnation)] })
  t.equal(rig.incarnation('a'), incarnation, 'its own record changes nothing')
  rig.receive('b', { updates: [alive('a', incarnation, 'earlier process')] })
  t.equal(rig.incarnation('a'), incarnation + 1)
  t.equal(rig.node.counters.refutations, 0)
})

t.test('a peer that sees two records of one incarnation makes the member decide', async (t) => {
  const rig = new Rig().start('b')
  const { table } = rig.node
  rig.receive('b', { updates: [alive('x', 5, 'one'), alive('x', 5, 'one'), alive('x', 4, 'old')] })
  t.equal(rig.standing('x'), ALIVE, 'a repeated record and an older record are no conflict')
  rig.take()

  rig.receive('b', { updates: [alive('x', 5, 'two'), alive('x', 5, 'two')] })
  t.equal(rig.standing('x'), SUSPECT)
  t.ok(
    rig.take().some(({ to }) => nameOf(to) === 'x'),
    'the member is notified immediately',
  )
  rig.receive('x', { updates: [alive('x', 6, 'two')] })
  t.equal(rig.standing('x'), ALIVE)
  t.equal(String(Buffer.from(table.meta(table.findId('x')))), 'two')
})
