import t from 'tap'
import { speedOf, WORKLOADS } from '../../speed/speed.js'

t.test('a workload reports its speed, and violates no check', async (t) => {
  const speed = speedOf({ ...WORKLOADS[0], nodes: 10, seconds: 1 })
  t.match(speed, { name: WORKLOADS[0].name, violations: 0 })
  t.ok(speed.eventsPerSecond > 0)
})
