import t from 'tap'
import { SaltReplayCache } from '../../../lib/network/encryption/encrypted-transport.js'

t.test('recent salts are recognised and older salts are evicted', async (t) => {
  const salts = new SaltReplayCache(2)
  t.same(
    ['a', 'a', 'b', 'b', 'c', 'b', 'a'].map((salt) => salts.record(salt)),
    [true, false, true, false, true, false, true],
  )
})
