import t from 'tap'
import { Linger } from '../../../lib/entities/calls/linger.js'

t.test('nothing lingers while a slow call is unfinished', async (t) => {
  let [now, sends] = [0, 0]
  const timers: (() => void)[] = []
  const after = (_: number, callback: () => void): (() => void) => {
    timers.push(callback)
    return () => {}
  }
  const linger = new Linger({ now: () => now, after } as never, () => sends++)
  const slow = { startedAt: now, unsettled: 1 }
  linger.wait(slow)
  t.equal(sends, 0, 'the first message waits')
  timers[0]()
  now = 20_000
  linger.wait({ startedAt: now, unsettled: 1 })
  t.equal(sends, 2, 'a much later message is sent immediately')
  slow.unsettled = 0
  linger.wait({ startedAt: now, unsettled: 1 })
  t.same([sends, timers.length], [2, 2], 'messages wait again after the slow call')
  linger.cancel()
  linger.wait({ startedAt: now - 50, unsettled: 1 })
  t.equal(sends, 3, 'nothing starts to wait for calls that are already old')
})
