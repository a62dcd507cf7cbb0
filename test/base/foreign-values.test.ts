import { EventEmitter } from 'node:events'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { Notifier, systemRuntime } from '../../lib/runtime/index.js'

t.test(
  'thenables and promises of another realm are awaited, and rejections become faults',
  async (t) => {
    const emitter = new EventEmitter()
    const notifier = new Notifier({ emitter, logger: console })
    const seen: string[] = []
    emitter.on('fault', ({ code }) => seen.push(code))
    emitter.on('save', () => ({
      // oxlint-disable-next-line unicorn/no-thenable
      then: (done: (count: number) => void) => done(seen.push('saved')),
    }))
    emitter.on('fail', () => runInNewContext('Promise.reject(new Error("no"))'))
    await notifier.askOf(emitter, 'save')
    await notifier.askOf(emitter, 'fail')
    t.same(seen, ['saved', 'HANDLER_FAILED'])
  },
)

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
