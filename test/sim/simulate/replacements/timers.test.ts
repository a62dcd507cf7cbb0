import timers from 'node:timers/promises'
import t from 'tap'
import { simulate } from '../../../../sim/simulate/simulate.js'
import { running } from '../../exec/programs.js'

for (const [name, code] of Object.entries({
  'an aborted sleep': `setTimeout(9000, 0, { signal: AbortSignal.timeout(0) }).catch(() => {})`,
  'an unreferenced interval': `setInterval(9000, 0, { ref: false }).next()`,
})) {
  t.test(`${name} does not keep a process alive`, async (t) => {
    const files = { 'main.cjs': `require('timers/promises').${code}` }
    t.equal(await running(t, files, (world) => world.stop(0)), 0)
  })
}

t.test('a timer that is refreshed after it has fired can be cleared by its number', (t) =>
  simulate({ nodes: 1 }, async () => {
    let calls = 0
    const timer = setTimeout(() => calls++, 10)
    const id = Number(timer)
    await timers.setTimeout(20)
    timer.refresh()
    clearTimeout(id)
    await timers.setTimeout(20)
    t.equal(calls, 1)
  }),
)

t.test('the uptime of the test is virtual', (t) =>
  simulate({ nodes: 1 }, async (world) => {
    await world.sleep(2_500)
    t.equal(process.uptime(), 2.5)
  }),
)

t.test('shared code that holds the real process object exits the simulated process', async (t) => {
  t.intercept(globalThis, 'realProcess', { value: process })
  const files = { 'main.cjs': 'setTimeout(() => realProcess.exit(5), 500)' }
  t.equal(await running(t, files, (world) => world.stop(0), { allow: ['failed-processes'] }), 5)
})
