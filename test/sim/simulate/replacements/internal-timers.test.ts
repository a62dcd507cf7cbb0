import fs from 'node:fs'
import util from 'node:util'
import t from 'tap'
import { simulate } from '../../../../sim/simulate/simulate.js'
import { entryOf, running } from '../../exec/programs.js'

// Tests the functions of Node.js that start a timer without calling the global timer functions.

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
const simulated = (probe) => simulate({ nodes: 1, seed: 1 }, (world) => world.node(0).run(probe))

/** Calls a limited function at the given seconds, and returns "call@second" for each invocation. */
function invocationsOf(limit, seconds, workSeconds = 0) {
  return simulated(async () => {
    const [start, invocations] = [performance.now(), []]
    const limited = limit((call) => {
      invocations.push(`${call}@${Math.round((performance.now() - start) / 1_000)}`)
      return sleep(1_000 * workSeconds)
    })
    for (const [call, second] of seconds.entries()) setTimeout(limited, 1_000 * second, call)
    await sleep(60_000)
    return invocations.join(' ')
  })
}

t.test('debounce waits for a quiet period of virtual time', async (t) => {
  const run = (options) => invocationsOf((f) => util.debounce(f, 5_000, options), [0, 3, 6, 20])
  t.equal(await run({}), '2@11 3@25')
  t.equal(await run({ leading: true }), '0@0 2@11 3@20')
})

t.test('throttle limits the invocations in each interval of virtual time', async (t) => {
  const run = (options, workSeconds?) =>
    invocationsOf((f) => util.throttle(f, 2, 10_000, options), [0, 6, 7, 8, 9], workSeconds)
  t.equal(await run({}), '0@0 1@6 2@10 3@10 4@20')
  t.equal(await run({ strict: true }), '0@0 1@6 2@10 3@16 4@20')
  t.equal(await run({ overflow: 'drop' }), '0@0 1@6')
  t.equal(await run({ maxPending: 1 }), '0@0 1@6 2@10')
  t.equal(await run({ concurrency: 1 }, 8), '0@0 1@8 2@16 3@24 4@32')
})

t.test('debounce and throttle reject invalid arguments', async (t) => {
  await simulated(() => {
    t.throws(() => util.debounce(() => {}, -1), { code: 'ERR_OUT_OF_RANGE' })
    t.throws(() => util.throttle(() => {}, 0, 1), { code: 'ERR_OUT_OF_RANGE' })
  })
})

t.test('only a referenced call keeps a process running', async (t) => {
  const code = `import { debounce } from 'node:util'
    debounce(console.log, 500).unref().ref()('referenced')
    debounce(console.log, 600).unref()('unreferenced')`
  t.same(await running(t, { 'main.mjs': code }), ['referenced'])
})

t.test('a function that was debounced before the simulation fails the run', async (t) => {
  const debounced = util.debounce(() => {}, 1)
  const run = simulated(() => {
    void debounced()
    return sleep(10)
  })
  await t.rejects(run, /started a real timer/)
})

t.test('Atomics.waitAsync times out in virtual time, unless it is notified', async (t) => {
  const results = await simulated(async () => {
    const [start, cells] = [performance.now(), new Int32Array(new SharedArrayBuffer(8))]
    const wait = async (index, expected, ms) => {
      const result = await Atomics.waitAsync(cells, index, expected, ms).value
      return `${result}@${Math.round((performance.now() - start) / 1_000)}`
    }
    const waits = [wait(0, 1, 9_000), wait(0, 0, 9_000), wait(1, 0, 2_000), wait(1, 0, 9_000)]
    waits.push(wait(1, 0, 9_000))
    await sleep(5_000)
    return Promise.all([Atomics.notify(cells.subarray(1), 0, 1), ...waits])
  })
  t.same(results, [1, 'not-equal@0', 'timed-out@9', 'timed-out@2', 'ok@5', 'timed-out@9'])
})

t.test('Utf8Stream flushes periodically in virtual time', async (t) => {
  const dest = entryOf(t, { 'output.log': '' })
  const code = `const { Utf8Stream } = require('node:fs')
    const options = { dest: ${JSON.stringify(dest)}, minLength: 100, periodicFlush: 30_000 }
    new Utf8Stream(options).write('line')
    setInterval(() => {}, 1e6)`
  const contents = await running(t, { 'main.cjs': code }, async (world) => {
    await world.sleep(28_000)
    const early = fs.readFileSync(dest, 'utf8')
    await world.sleep(2_000)
    return [early, fs.readFileSync(dest, 'utf8')]
  })
  t.same(contents, ['', 'line'])
})
