import { EventEmitter } from 'node:events'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { EventNotifier } from '../../lib/runtime/index.js'

t.test(
  'thenables and promises of another realm are awaited, and rejections become faults',
  async (t) => {
    const emitter = new EventEmitter()
    const notifier = new EventNotifier(emitter, console)
    const seen: string[] = []
    emitter.on('fault', ({ code }) => seen.push(code))
    emitter.on('save', () => ({
      // oxlint-disable-next-line unicorn/no-thenable
      then: (done: (count: number) => void) => done(seen.push('saved')),
    }))
    emitter.on('fail', () => runInNewContext('Promise.reject(new Error("no"))'))
    await notifier.emitAndWait(emitter, 'save')
    await notifier.emitAndWait(emitter, 'fail')
    t.same(seen, ['saved', 'HANDLER_FAILED'])
  },
)
