import t from 'tap'
import { sweepFaults } from '../../user-code/user-code-faults.js'

t.test('no seed stops node 0, or a quorum of the voters in majority mode', async (t) => {
  for (const [mode, expected] of [
    ['available', [1, 2, 3]],
    ['majority', [2, 3]],
  ] as const) {
    const faults = Array.from({ length: 100 }, (_, seed) => sweepFaults(mode, seed)).flat()
    const stops = faults.filter(({ kind }) => ['crash', 'kill', 'withdraw'].includes(kind))
    t.same([...new Set(stops.flatMap(({ nodes }) => nodes))].toSorted(), expected, mode)
  }
})
