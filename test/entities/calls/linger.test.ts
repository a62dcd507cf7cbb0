import t from 'tap'
import { Linger } from '../../../lib/entities/calls/linger.js'

t.test('nothing lingers while a call that has outlasted a wait is unfinished', async (t) => {
  let [now, sends] = [0, 0]
  const timers: (() => void)[] = []
  const after = (_: number, callback: () => void): (() => void) => {
    timers.push(callback)
    return () => {}
  }
  const linger = new Linger({ now: () => now, after } as never, () => sends++)
  const slow = { unsettled: 1 }
  linger.wait(slow)
  t.equal(sends, 0, 'the first message waits')
  timers[0]()
  now = 20_000
  linger.wait({ unsettled: 1 })
  t.equal(sends, 2, 'a much later message is sent immediately')
  slow.unsettled = 0
  linger.wait({ unsettled: 1 })
  t.same([sends, timers.length], [2, 2], 'messages wait again after the slow call')
})
