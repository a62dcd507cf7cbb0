import { inspect } from 'node:util'
import t from 'tap'
import { Entity, entities } from '../../../lib/entities/index.js'
import { containStrayError } from '../../../lib/entities/internal.js'
import { joinCluster } from '../../../lib/index.js'
import { until } from '../../support/until.js'

// These tests emit the events of the process themselves, because a real stray error would reach tap.

let inTurn = (): void => {}
class Probe extends Entity {
  state = {}
  async run() {
    await Promise.resolve()
    inTurn()
  }
}
const store = {
  open: () => ({
    load: async () => undefined,
    commit: async () => true,
    due: async () => ({ keys: [] }),
    keys: async () => ({ keys: [] }),
  }),
}
const logger = { info() {}, warn() {}, error() {} }
const emit = (event: string, ...args: unknown[]) => (process.emit as any)(event, ...args)
const count = (event: string) => process.listenerCount(event)

t.test('gyre listens to the process only as far as that changes no other error', async (t) => {
  const cluster = await joinCluster({ bind: '127.0.0.1:0', logger })
  t.teardown(() => cluster.leave())
  cluster.on('fault', () => {})
  // While another listener exists, tap ignores the emitted errors.
  const ignore = (): void => {}
  process.on('uncaughtException', ignore)
  t.teardown(() => process.off('uncaughtException', ignore))
  const before = [count('uncaughtException'), count('uncaughtExceptionMonitor')]
  const own = (): void => {}
  process.on('unhandledRejection', own)
  const ring = { slots: 4 }
  const probes = entities(cluster, 'probes', Probe, { ring, store, containErrors: true })
  const others = entities(cluster, 'others', Probe, { ring, store })

  inTurn = () => emit('unhandledRejection', new Error('forgotten'))
  await t.rejects(
    probes.get('a').run(),
    { message: 'forgotten' },
    "the application's listener does not hide the error",
  )
  await t.resolves(others.get('a').run(), 'by default, the turn continues')
  process.once('unhandledRejection', own).off('unhandledRejection', own)
  t.equal(count('unhandledRejection'), 2)
  process.off('unhandledRejection', own)
  t.equal(count('unhandledRejection'), 0, 'other rejections end the process again')

  emit('uncaughtExceptionMonitor', new Error('outside'), 'uncaughtException')
  t.equal(count('uncaughtException'), before[0], 'an error from outside a turn is not caught')
  inTurn = () => emit('uncaughtExceptionMonitor', new Error('thrown'), 'uncaughtException')
  process.setUncaughtExceptionCaptureCallback(own)
  await t.rejects(probes.get('a').run(), { message: 'thrown' })
  process.setUncaughtExceptionCaptureCallback(null)
  t.equal(count('uncaughtException'), before[0], 'no listener is left behind for a later error')
  await t.rejects(probes.get('a').run(), { message: 'thrown' })
  t.equal(count('uncaughtException'), before[0] + 1)
  emit('uncaughtException', new Error('thrown'))

  await probes.close()
  t.equal(count('uncaughtExceptionMonitor'), before[1] + 1)
  inTurn = () => emit('uncaughtExceptionMonitor', new Error('forgotten'), 'unhandledRejection')
  process.once('uncaughtException', own)
  await t.resolves(others.get('a').run(), 'a listener for exceptions receives rejections too')
  emit('uncaughtException', new Error('forgotten'))
  await others.close()

  let prints = 0
  const unprintable = {
    [inspect.custom]() {
      throw new Error(`print ${++prints} has failed`)
    },
  }
  process.on('uncaughtException', own)
  emit('uncaughtExceptionMonitor', unprintable, 'uncaughtException')
  emit('uncaughtExceptionMonitor', unprintable, 'uncaughtException')
  process.off('uncaughtException', own)
  t.equal(prints, 1, 'the error after a contained error is printed, even if all types have closed')
  t.same([count('uncaughtException'), count('uncaughtExceptionMonitor')], before)
})

t.test("gyre's timers and connections do not inherit a turn", async (t) => {
  const one = await joinCluster({ bind: '127.0.0.1:0', logger })
  const two = await joinCluster({ bind: '127.0.0.1:0', seeds: [one.self.endpoint], logger })
  t.teardown(() => Promise.all([one.close(), two.close()]))
  const verdict = () => containStrayError(new Error('probe'), true)
  one.handle('verdict', () => Buffer.from(String(verdict())))
  two.handle('open', () => Buffer.from(''))
  const seen: unknown[] = []
  class Caller extends Entity {
    state = {}
    async run() {
      const { clock } = callers.ring.peers
      await one.request(two.id, 'open', Buffer.from(''))
      await new Promise((resolve) => clock.after(1, () => resolve(seen.push(verdict()))))
      await new Promise((resolve) => clock.soon(() => resolve(seen.push(verdict()))))
    }
  }
  await until(() => one.members.length === 2)
  const callers = entities(one, 'callers', Caller, { ring: { slots: 4 }, store })
  await callers.get('a').run()
  t.same(seen, [undefined, undefined])
  t.equal(String(Buffer.from(await two.request(one.id, 'verdict', Buffer.from('')))), 'undefined')
})
