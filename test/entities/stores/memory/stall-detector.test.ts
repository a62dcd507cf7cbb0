import t from 'tap'
import { StallDetector } from '../../../../lib/entities/stores/memory/stall-detector.js'

t.test('a stalled follower is forgotten when its process has ended', async (t) => {
  const detector = new StallDetector(async () => false)
  const unconfirmed = new Map([['b', 7]])
  for (let tick = 0; tick <= 25; tick++) detector.update(unconfirmed, ['a', 'b'], tick)
  t.same(detector.stalled, ['b'])
  detector.update(unconfirmed, ['a'], 26)
  t.same(detector.stalled, [])
  t.notOk(detector.isBusy)
})
