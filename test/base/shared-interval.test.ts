import t from 'tap'
import { setSharedInterval } from '../../lib/base/shared-interval.js'

t.test('intervals with the same period share a timer until the last one is stopped', async (t) => {
  let now = 30
  const timers = new Map<() => void, number>()
  const clock = {
    now: () => now,
    after(ms: number, callback: () => void) {
      timers.set(callback, now + ms)
      return () => void timers.delete(callback)
    },
  }
  const calls: string[] = []
  const fireAt = (time: number) => {
    const [callback] = timers.keys()
    now = time
    timers.delete(callback)
    callback()
    return [...calls.splice(0), ...timers.values()]
  }
  const [stopA, stopB] = ['a', 'b'].map((name) =>
    setSharedInterval(clock, 100, () => calls.push(name)),
  )
  t.same([...timers.values()], [100])
  t.same(fireAt(99), ['a', 'b', 200], 'an early timer causes no second call')
  stopA()
  t.same(fireAt(750), ['b', 800], 'missed periods are skipped')
  stopB()
  t.equal(timers.size, 0)
  const stopC = setSharedInterval(clock, 100, () => (calls.push('c'), stopC()))
  stopB()
  t.same(fireAt(800), ['c'])
})
