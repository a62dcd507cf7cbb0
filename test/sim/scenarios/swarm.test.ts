import t from 'tap'
import { swarmFaults } from '../../../sim/scenarios/swarm.js'

const faultsOf = (kind) =>
  swarmFaults({ faults: 100, kinds: [kind], fromMs: 0, untilMs: 1_000, forMs: 1_000 }, 8, 1)

t.test('random loss can affect all links, whereas a random cut cannot', async (t) => {
  const affectsAll = ({ from, to }) => from === undefined && to === undefined
  t.same([faultsOf('loss').some(affectsAll), faultsOf('cut').some(affectsAll)], [true, false])
})

t.test(
  'a random partition has two sides, three sides, or nodes that reach both sides',
  async (t) => {
    const shapeOf = ({ groups }) => (groups.flat().length < 8 ? 'partial' : groups.length)
    t.same(new Set(faultsOf('partition').map(shapeOf)), new Set([2, 3, 'partial']))
  },
)
