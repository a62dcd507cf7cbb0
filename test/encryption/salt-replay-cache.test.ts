import t from 'tap'
import { SaltReplayCache } from '../../lib/encryption/salt-replay-cache.js'

t.test('the last salts are known again, and older ones forgotten', async (t) => {
  const salts = new SaltReplayCache(2)
  t.same(
    ['a', 'a', 'b', 'b', 'c', 'b', 'a'].map((salt) => salts.record(salt)),
    [true, false, true, false, true, false, true],
  )
})
