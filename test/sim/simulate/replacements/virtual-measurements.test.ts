import t from 'tap'
import { running } from '../../exec/programs.js'

const HEAD = `
  import crypto from 'node:crypto'
  import os from 'node:os'
  import * as hooks from 'node:perf_hooks'
  import v8 from 'node:v8'
  const sleep = () => new Promise((resolve) => setTimeout(resolve, 500))
  async function across(read) {
    const before = read()
    await sleep()
    return read() - before
  }
  async function recorded(record) {
    const histogram = hooks.createHistogram()
    await record(histogram)
    return histogram.max / 1e6
  }`
const outputOf = (t, code, options) =>
  running(t, { 'main.mjs': `${HEAD}\n${code}` }, undefined, options)

for (const [clock, code] of Object.entries({
  'a measure from a mark': `(performance.mark('a'), await sleep(), performance.measure('m', 'a').duration)`,
  'a measure from a time': `(await sleep(), performance.measure('m', { start: 0 }).duration)`,
  'new PerformanceMark': `await across(() => new PerformanceMark('a').startTime)`,
  timerify: `await recorded((histogram) => hooks.timerify(sleep, { histogram })())`,
  recordDelta: `await recorded(async (one) => (one.recordDelta(), await sleep(), one.recordDelta()))`,
  'os.uptime': `await across(() => 1000 * os.uptime())`,
  'Event.timeStamp': `await across(() => new Event('tick').timeStamp)`,
  'File.lastModified': `await across(() => new File([], 'note').lastModified)`,
})) {
  t.test(`${clock} follows virtual time`, async (t) => {
    t.same(await outputOf(t, `console.log(Math.round((${code}) / 10))`), ['50'])
  })
}

t.test('a sliding window forgets its samples in virtual time', async (t) => {
  const code = `const window = hooks.createSlidingWindowHistogram({ chunks: 4, chunkDuration: 100 })
    window.record(1)
    console.log(window.snapshot().count)
    await sleep()
    window.record(7)
    console.log(window.snapshot().count, window.snapshot().min)`
  t.same(await outputOf(t, code), ['1', '1 7'])
})

t.test('each process has its own marks and measures', async (t) => {
  const code = `const names = () => performance.getEntries().map(({ name }) => name).join()
    performance.mark(os.hostname())
    performance.mark('both')
    if (os.hostname() === 'node-1') performance.clearMarks('both')
    await sleep()
    performance.measure('wait', os.hostname())
    console.log(names(), performance.getEntriesByName('both').length)
    performance.clearMarks()
    console.log(names(), performance.getEntriesByType('measure').length)
    try { performance.measure('wait', 'node-1') } catch ({ name }) { console.log(name) }`
  t.same(await outputOf(t, code, { nodes: 2 }), ['node-0,both,wait 1', 'wait 1', 'SyntaxError'])
  t.same(performance.getEntriesByName('both'), [])
})

t.test('the gauges are the same in every run and on every machine', async (t) => {
  const code = `const gauges = [os.freemem, process.availableMemory, process.resourceUsage,
      process.threadCpuUsage, process.getActiveResourcesInfo, v8.getHeapStatistics, v8.getHeapSpaceStatistics,
      v8.getHeapCodeStatistics, v8.getCppHeapStatistics, () => crypto.pseudoRandomBytes(8)]
    console.log(os.totalmem() / 2 ** 30, navigator.hardwareConcurrency, process.ppid)
    for (const gauge of gauges) console.log(JSON.stringify(gauge()))`
  const first = await outputOf(t, code)
  t.equal(first[0], '8 4 2')
  t.same(await outputOf(t, code), first)
})

t.test('a virtual default leaves the other arguments as they are', async (t) => {
  const code = `const blob = new Blob([], { type: 'image/png' })
    performance.mark('end')
    console.log(new File([], 'a', blob).type, performance.measure('m', null, 'end').startTime)`
  t.same(await outputOf(t, code), ['image/png 0'])
})
