import type { Endpoint } from '../../../lib/membership/core/index.js'
import { endpointAt, indexAt } from '../../../sim/world/address-table.js'
import t from 'tap'

t.test('a default endpoint encodes the index of its node', async (t) => {
  for (const index of [0, 1, 255, 256, 65_536, 99_999]) t.equal(indexAt(endpointAt(index)), index)
  t.equal(indexAt('192.168.0.1:7946' as Endpoint), -1)
  t.equal(indexAt('10.0.0.1:80' as Endpoint), -1)
})
