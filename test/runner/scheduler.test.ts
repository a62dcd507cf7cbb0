import { setImmediate } from 'node:timers/promises'
import t from 'tap'
import { schedule } from './scheduler.js'

/** Returns how many real-time jobs run concurrently on two cores, and how many have run in all. */
async function concurrencyAt(slowdown: number) {
  const jobOf = (kind) => ({ kind, expected: { seconds: 100, cpuSeconds: 30 } })
  const jobs = ['alone', ...Array(8).fill('real')].map(jobOf)
  let [running, most, total] = [0, 0, 0]
  async function run() {
    most = Math.max(most, ++running)
    await setImmediate()
    running--
    total++
    return { cpuSeconds: 30 * slowdown }
  }
  await schedule(jobs, run, 2)
  return { most, total }
}

t.test('a slow machine runs fewer real-time jobs concurrently', async (t) => {
  t.same(await concurrencyAt(1), { most: 4, total: 9 })
  t.same(await concurrencyAt(3), { most: 2, total: 9 })
  t.same(await concurrencyAt(20), { most: 1, total: 9 })
})
