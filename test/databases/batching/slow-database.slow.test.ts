import t from 'tap'
import { BatchQueue } from '../../../lib/databases/batching/batch-queue.js'
import { simulate } from '../../../sim/index.js'
import { never, sleep } from '../../entities/members.js'

const TIMEOUT_MS = 5_000

/** Keeps 600 requests in flight for each phase, and returns the sizes and the successes of each. */
async function drive(...phases: [seconds: number, durationOf: (size: number) => number][]) {
  const results = phases.map(() => ({ sizes: [] as number[], done: 0, firstDoneMs: Infinity }))
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    let [phase, startedAt] = [0, 0]
    const queue = new BatchQueue<number, number>(async (requests) => {
      const durationMs = phases[phase]?.[1](requests.length) ?? 0
      results[phase]?.sizes.push(requests.length)
      await (durationMs === Infinity ? never() : sleep(durationMs))
      return requests
    }, TIMEOUT_MS)
    const succeed = () => {
      if (phase === phases.length) return
      results[phase].done++
      results[phase].firstDoneMs = Math.min(results[phase].firstDoneMs, world.now - startedAt)
    }
    const repeat = async (key: number) => {
      while (results[phase]) await queue.add(`${key}`, 1, key).then(succeed, () => {})
    }
    for (let key = 0; key < 600; key++) void world.node(0).run(() => repeat(key))
    for (; phase < phases.length; phase++) {
      startedAt = world.now
      await world.sleep(1_000 * phases[phase][0])
    }
  })
  return results
}

t.test(
  'batches shrink until a slow database finishes them, and grow back afterwards',
  async (t) => {
    const [slow, fast] = await drive([30, (size) => 40 * size], [2, () => 100])
    t.ok(
      slow.sizes.slice(-10).every((size) => size >= 6 && size <= 35),
      `${slow.sizes}`,
    )
    t.ok(slow.done > 1_000, `${slow.done} of 1,500 possible requests have succeeded`)
    t.ok(fast.sizes.includes(256), `${fast.sizes}`)
  },
)

t.test('batches stay large if their size does not cause the latency', async (t) => {
  const [, { done }] = await drive([1, () => 100], [60, () => 1_500])
  t.ok(done > 0.85 * 40 * 512, `${done} of ${40 * 512} possible requests have succeeded`)
})

t.test('queries that never settle free their places, and the store recovers at once', async (t) => {
  const [dead, alive] = await drive([32, () => Infinity], [4, () => 20])
  t.equal(dead.sizes.length, 14, 'each timeout frees one of two places')
  t.ok(alive.firstDoneMs < 3_100, 'requests succeed as soon as the last dead batch has timed out')
  t.ok(alive.sizes.slice(0, 20).includes(256), 'the batches are full after ten round trips')
})
