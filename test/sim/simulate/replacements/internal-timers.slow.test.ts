import util from 'node:util'
import t from 'tap'
import { simulate } from '../../../../sim/simulate/simulate.js'

const simulated = (probe) => simulate({ nodes: 1, seed: 1 }, (world) => world.node(0).run(probe))

const HOUR_MS = 3_600_000
const LIMITERS = [
  ...[{}, { leading: true }, { rejectOnCancel: true }].map(
    (options) => (f, signal) => util.debounce(f, HOUR_MS, { ...options, signal }),
  ),
  ...[{}, { strict: true }, { overflow: 'drop' }, { maxPending: 1 }, { concurrency: 1 }].map(
    (options) => (f, signal) => util.throttle(f, 2, HOUR_MS, { ...options, signal }),
  ),
]
const STEPS = ['call', 'burst', 'fail', 'flush', 'cancel', 'abort']
const SEQUENCES = STEPS.flatMap((a) => STEPS.flatMap((b) => STEPS.map((c) => [a, b, c, 'call'])))

/** Returns everything that a program can observe of a sequence, during which no timer expires. */
async function observe(limit, steps) {
  const [control, states, invocations, outcomes] = [new AbortController(), [], [], []]
  const limited = limit(function work(number, fails) {
    invocations.push([number, this === limited])
    if (fails) throw new RangeError('failed')
    return number
  }, control.signal)
  function call(fails = false) {
    const number = outcomes.push('pending') - 1
    limited(number, fails).then(
      (value) => (outcomes[number] = value),
      ({ name, code, message, cause }) => (outcomes[number] = [name, code, message, cause]),
    )
  }
  const actions = {
    call,
    burst: () => [call(), call(), call()],
    fail: () => call(true),
    flush: () => limited.flush?.(),
    cancel: () => limited.cancel('cancelled'),
    abort: () => control.abort('aborted'),
  }
  for (const step of steps) {
    actions[step]()
    for (let turn = 0; turn < 20; turn++) await undefined
    const { pending, pendingCount, activeCount, hasImmediateCapacity } = limited
    states.push([pending === null, pendingCount, activeCount, hasImmediateCapacity?.()])
  }
  const shape = [limited.name, limited.length, Object.keys(limited).toSorted()]
  const result = JSON.stringify({ steps, states, invocations, outcomes, shape })
  limited.cancel()
  return result
}

t.test('debounce and throttle agree with Node.js on every short sequence of steps', async (t) => {
  for (const limit of LIMITERS) {
    const observeAll = () => Promise.all(SEQUENCES.map((steps) => observe(limit, steps)))
    t.same(await simulated(observeAll), await observeAll())
  }
})
