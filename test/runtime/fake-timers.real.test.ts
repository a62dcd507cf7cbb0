import t from 'tap'
import { systemRuntime } from '../../lib/runtime/index.js'
import { join } from '../support/real-cluster.js'

t.test('the system runtime ignores fake timers', async (t) => {
  const fakes = {
    setTimeout: () => {},
    setImmediate: () => {},
    performance: { eventLoopUtilization: () => {} },
    Date: { now: () => 0 },
  }
  const real = Object.getOwnPropertyDescriptors(globalThis)
  let fired: Promise<unknown>
  let wallMs: number
  try {
    for (const [name, value] of Object.entries(fakes)) {
      Object.defineProperty(globalThis, name, { value, configurable: true })
    }
    systemRuntime.loopDelayMs?.()
    wallMs = systemRuntime.wallMs()
    fired = new Promise<void>((resolve) =>
      systemRuntime.after(1, () => systemRuntime.soon(resolve)),
    )
  } finally {
    for (const name of Object.keys(fakes)) Object.defineProperty(globalThis, name, real[name])
  }
  await fired
  t.ok(Math.abs(wallMs - Date.now()) < 60_000)
})

t.test('members join, exchange a request and leave while fake timers are frozen', async (t) => {
  for (const name of ['setTimeout', 'setInterval', 'setImmediate'] as const) {
    t.intercept(globalThis, name, { value: () => ({ unref() {} }), configurable: true })
  }
  const a = await join(t, { id: 'a' })
  const b = await join(t, { id: 'b', seeds: [a.self.endpoint] })
  await Promise.all([a, b].map((one) => one.ring('jobs', { slots: 4 }).settled()))
  a.handle('echo', ({ body }) => body)
  t.equal(String(await b.request('a', 'echo', Buffer.from('hello'))), 'hello')
  await b.leave()
})
