import t from 'tap'
import { RefreshPacer } from '../../../lib/cluster/rings/refresh-pacer.js'

/** Returns a pacer on a virtual clock, and the times of its refreshes. */
function pacerAmong(size) {
  let now = 0
  const [timers, times] = [new Set(), []]
  const after = (ms, callback) => {
    const timer = { at: now + ms, callback }
    timers.add(timer)
    return () => timers.delete(timer)
  }
  const refresh = () => times.push(now)
  const pacer = new RefreshPacer({ runtime: { now: () => now, after }, roster: { size }, refresh })
  const run = (ms, each = () => {}) => {
    for (const end = now + ms; now < end; now++) {
      for (const timer of timers) if (timer.at <= now && timers.delete(timer)) timer.callback()
      each()
    }
  }
  return { pacer, times, run }
}

t.test('the members that refreshes visit in a second do not grow with the cluster', async (t) => {
  for (const size of [100, 1_000, 10_000]) {
    const { pacer, times, run } = pacerAmong(size)
    run(10_000, () => pacer.request())
    const visits = (times.length * size) / 10
    t.ok(visits >= 5_000 && visits <= 6_000, `${visits} visits among ${size} members`)
  }
})

t.test('a single change is not delayed, and neither are those of a small cluster', async (t) => {
  const large = pacerAmong(1_000)
  large.pacer.request()
  t.same(large.times, [0])
  const small = pacerAmong(10)
  for (let change = 0; change < 20; change++) small.pacer.request()
  t.equal(small.times.length, 20)
})

t.test('delayed changes share one refresh, which closing cancels', async (t) => {
  const { pacer, times, run } = pacerAmong(1_000)
  for (let change = 0; change < 20; change++) pacer.request()
  run(200)
  pacer.request()
  pacer.close()
  run(1_000)
  t.same(times, [0, 150])
})
