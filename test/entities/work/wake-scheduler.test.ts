import t from 'tap'
import { WakeScheduler } from '../../../lib/entities/work/wake-scheduler.js'
import { turns } from '../../support/hand-stream.js'

t.test('a poll never overlaps another poll, and closing cancels its pause', async (t) => {
  const timers = new Set<() => void>()
  const after = (_ms: number, callback: () => void) => {
    timers.add(callback)
    return () => timers.delete(callback)
  }
  const fire = async (index: number) => {
    const callback = [...timers][index]
    timers.delete(callback)
    callback()
    await turns()
  }
  const cursors: unknown[] = []
  const due = async (_until: number, { cursor }: { cursor?: string }) => {
    cursors.push(cursor)
    return { keys: [], cursor: cursor ? undefined : 'next' }
  }
  const scheduler = new WakeScheduler({
    ring: { owned: [0], on() {}, peers: { clock: { now: () => 0, wallMs: () => 0, after } } },
    table: { due },
    deadlines: new Set(),
    tick() {},
    storeResponded() {},
    storeOperations: () => 0,
  } as never)
  await fire(0)
  await fire(0)
  t.same(cursors, [undefined], 'the second tick finds the poll in its pause')
  await fire(0)
  await turns()
  t.same(cursors, [undefined, 'next', undefined], 'the overdue poll starts immediately')
  t.equal(timers.size, 2)
  scheduler.close()
  t.equal(timers.size, 0)
})
