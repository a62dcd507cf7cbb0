import t from 'tap'
import type { Retry } from '../../../lib/entities/calls/call.js'
import { retryUntil } from '../../../lib/entities/calls/retry-loop.js'

/** Runs a loop on a clock whose timers fire without waiting. The attempt after `retries` succeeds. */
async function run(endsAt: number, retries: Retry[], options: object = {}) {
  const delays: number[] = []
  const states: unknown[] = []
  let now = 0
  const after = (ms: number, callback: () => void) => {
    delays.push(ms)
    now += ms
    queueMicrotask(callback)
    return () => {}
  }
  const result = await retryUntil({
    clock: { now: () => now, wallMs: () => 7, after, soon() {} },
    endsAt,
    attempt: async ({ startedAt, mayHaveRun }) => {
      return retries[states.push([startedAt, mayHaveRun]) - 1] ?? 'done'
    },
    ...options,
  })
  return { result, delays, states, now }
}

const refusals = (count: number): Retry[] =>
  Array.from({ length: count }, () => ({ retry: 'moving' }))

t.test('each attempt learns whether an earlier attempt may have run', async (t) => {
  const lost = { retry: 'lost', mayHaveRun: true, isInterrupted: true }
  const { result, delays, states } = await run(100, [{ retry: '', startedAt: 9 }, lost, lost])
  t.same([result, delays, states.join(' ')], ['done', [2, 4, 8], '7,false 9,false 9,true 9,true'])
})

t.test('the loop gives up at its deadline, with the reason that explains most', async (t) => {
  const { result, now } = await run(500, [{ retry: 'store', mayHaveRun: true }, ...refusals(99)])
  t.same([result, now], [{ retry: 'store', mayHaveRun: true }, 500])
  const refused = { retry: 'moving', mayHaveRun: false }
  t.same((await run(0, refusals(1))).result, refused)
  t.has(await run(500, refusals(1), { mayRetry: () => false }), { result: refused, now: 0 })
})

t.test('a loop without a deadline slows down, but does not give up', async (t) => {
  const { result, delays } = await run(Infinity, refusals(2_000))
  t.same([result, delays[100], delays.at(-1)], ['done', 50, 2_000])
})

t.test('a signal ends the delays of all its loops, and cancels their timers', async (t) => {
  const control = new AbortController()
  let timers = 0
  const clock = { now: () => 0, wallMs: () => 0, after: () => (timers++, () => timers--) }
  const loops = [1, 2].map(() => run(Infinity, refusals(1), { clock, signal: control.signal }))
  await new Promise(setImmediate)
  t.equal(timers, 2)
  control.abort('stopped')
  t.match(await Promise.allSettled(loops), [{ reason: 'stopped' }, { reason: 'stopped' }])
  t.equal(timers, 0)
})

t.test('a lasting failure is retried until just before the deadline', async (t) => {
  const failures = Array.from({ length: 999 }, () => ({ retry: 'store', isLasting: true }))
  const { delays, now } = await run(30_000, failures)
  t.equal(now, 30_000)
  t.ok(Math.max(...delays.slice(-3)) <= 50 && delays.length < 100, `${delays.slice(-3)}`)
})

t.test(
  'a full store gets no further attempts near the deadline, because each runs the method',
  async (t) => {
    const failures = Array.from({ length: 999 }, () => ({
      retry: 'full',
      isLasting: true,
      isFull: true,
    }))
    const { delays } = await run(30_000, failures)
    t.same(delays.slice(-3, -1), [2_000, 2_000])
  },
)
