import t from 'tap'
import { OverloadDetector } from '../../../lib/base/load/overload-detector.js'
import { overloadProblem } from '../../../lib/base/load/overload-problem.js'

const PERIOD_MS = 5_000

/** Runs one function in each period, and returns the verdict after each period. */
function verdictsOf(...periods: ((detector: OverloadDetector, now: number) => number | void)[]) {
  let running = 0
  const detector = new OverloadDetector(() => running)
  detector.overload(0)
  return periods.map((period, index) => {
    running = period(detector, index * PERIOD_MS) ?? 0
    const { bottleneck, key } = detector.overload((index + 1) * PERIOD_MS) ?? {}
    return [bottleneck, key].filter(Boolean).join(' ')
  })
}

const late = (count: number, bottleneck: 'cpu' | 'key', keyOf: (n: number) => string = String) => {
  return (detector: OverloadDetector, now: number) => {
    detector.waited(now, 'store', 'other', true)
    for (let n = 0; n < count; n++) detector.waited(now, bottleneck, keyOf(n), false)
  }
}
const runs = (durationMs: number, running: number, timeouts = 0) => {
  return (detector: OverloadDetector, now: number) => {
    if (timeouts === 0) detector.ran(now, 'pay', durationMs, false)
    for (let n = 0; n < timeouts; n++) detector.ran(now, 'pay', durationMs, true)
    return running
  }
}

t.test(
  'an overload needs many late requests in two periods, and names their main cause',
  async (t) => {
    const [few, many] = [late(19, 'cpu'), late(20, 'cpu')]
    t.same(verdictsOf(many, few, many, many, many, few), ['', '', '', 'cpu', 'cpu', ''])
  },
)

t.test('a key is named only if most of the late requests are for that key', async (t) => {
  const [spread, hot] = [late(40, 'key'), late(40, 'key', (n) => (n < 4 ? `${n}` : 'ann'))]
  t.same(verdictsOf(spread, spread, hot), ['', 'key', 'key ann'])
})

t.test('an overload that nobody has asked about is forgotten after a quiet period', async (t) => {
  const detector = new OverloadDetector(() => 0)
  for (const now of [0, PERIOD_MS]) late(20, 'cpu')(detector, now)
  t.equal(detector.overload(3 * PERIOD_MS), undefined)
})

t.test(
  'runs that get slower while they pile up reveal a queue, until they get faster',
  async (t) => {
    const growing = [1, 2, 3, 4, 5].map((n) => runs(1_000 * n, 20 * n))
    t.same(verdictsOf(...growing, runs(4_500, 90), runs(3_000, 60)).slice(3), [
      '',
      'dependency',
      'dependency',
      '',
    ])
  },
)

t.test('runs that are merely slow, few, or draining reveal no queue', async (t) => {
  const steps = [1, 2, 3, 4, 5, 6]
  for (const period of [
    (n: number) => runs(20_000 + n, 100 * n),
    (n: number) => runs(1_000 * n, n),
    (n: number) => runs(1_000 * n, 1_000 - n),
  ]) {
    t.same(verdictsOf(...steps.map(period)).join(''), '')
  }
})

t.test('many concurrent runs that time out reveal a queue', async (t) => {
  const [few, many] = [runs(30_000, 100, 9), runs(30_000, 100, 10)]
  t.same(verdictsOf(few, few, many, many), ['', '', '', 'dependency'])
})

t.test('a key is escaped and shortened in the problem, and stays out of its message', async (t) => {
  const describe = (key?: string) =>
    overloadProblem('it', { bottleneck: 'key', key, since: 1 }, ['one key', 'split it'], 5)
  const problem = describe(`\u001b${'x'.repeat(200)}`)
  t.match(problem, { keys: /^the busiest key is "\\u001bx{99}"$/, sinceMs: 4 })
  t.same({ ...problem, keys: undefined }, describe())
})
