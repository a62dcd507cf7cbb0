import t from 'tap'
import { median } from '../../../self-tests/experiments/experiment.js'
import { zoneLatency } from '../../../self-tests/experiments/zone-faults.js'

t.test('a lost zone of 1,000 members is known within 3.5 s in the median', async (t) => {
  const seconds = [1, 2, 3].map((seed) => zoneLatency(1_000, seed))
  t.ok(median(seconds) <= 3.5, seconds.join(', '))
})
