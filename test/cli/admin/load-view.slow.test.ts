import t from 'tap'
import { ADMIN_COMMANDS } from '../../../lib/cli/admin/admin-commands.js'
import { balanceNotes } from '../../../lib/cli/admin/load-view.js'
import { renderStatus } from '../../../lib/cli/status-view.js'
import { FAMILIES } from '../../../lib/observe/index.js'
import { withRings } from '../../cluster/rings/with-rings.js'

t.test('the status and the metrics show the load beside the slots, and a hot slot', async (t) => {
  await withRings(2, { balance: true, slots: 2, loadBound: 1 }, async (world, [cluster], rings) => {
    cluster.ring('plain', { slots: 1 })
    for (let tick = 0; tick < 100; tick++, await world.sleep(100)) {
      for (const at of [0, 0, 0, 1]) await rings[at].runSlot(rings[at].owned[0], () => {})
    }
    const hot = `hot slot ${rings[0].owned[0]} on node-0`
    const status = renderStatus(cluster.status()).join('\n')
    t.match(status, /2 alive, no problems/)
    t.match(status, `ring jobs: available, 2 slots, settled; ${hot}`)
    t.match(status, /jobs slots \/ load +plain +weight[^]*node-0 .* 50\.0% \/ 75\.0%/)
    const lines = ADMIN_COMMANDS.ring.lines?.(rings[0].status as never) ?? []
    t.match(lines.join('\n'), new RegExp(`${hot}\n.*load\n.*node-0 +1 +1 +75.0%`))
    const samples = ['gyre_ring_load_ratio', 'gyre_ring_hot_slot'].map((name) => {
      return FAMILIES.find((family) => family.name === name)?.samples(cluster)
    })
    t.same(
      samples,
      [0.75, 1].map((value) => [{ value, labels: { ring: 'jobs' } }]),
    )
    const shares = rings[0].status.shares.map((share, hotSlot) => ({ ...share, hotSlot }))
    t.same(balanceNotes({ ...rings[0].status, shares }), ['hot slots 0 on node-0, 1 on node-1'])
    const blocked = { ...rings[0].status, shares: [], withoutBalance: [...'abcdefg'] }
    t.same(balanceNotes(blocked), [
      'not balancing, because the option is off on a, b, c, d, e and 2 more',
    ])
  })
})

t.test('the status fits a small terminal, and marks a drained member', async (t) => {
  await withRings(2, {}, async (world, [cluster, drained]) => {
    for (let ring = 0; ring < 12; ring++) cluster.ring(`ring-${ring}`, { slots: 1 })
    drained.setTraits({ weight: 0 })
    await world.sleep(5_000)
    const lines = renderStatus(cluster.status(), [], { columns: 60, rows: 24, hasColours: false })
    t.ok(lines.length <= 24 && lines.every((line) => line.length <= 60))
    t.match(lines.join('\n'), /\d+ more rings[^]*node-1 .*drained/)
  })
})
