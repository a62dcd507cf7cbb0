import t from 'tap'
import { Activation, ActivationTable } from '../../lib/activation/index.js'

/** Creates a table with a manual clock. `pass` advances the clock and fires the due timer. */
function tableOf(max: number) {
  let now = 0
  const timers = new Set<{ at: number; callback: () => void }>()
  const after = (ms: number, callback: () => void) => {
    const timer = { at: now + ms, callback }
    timers.add(timer)
    return () => void timers.delete(timer)
  }
  const evicted: string[] = []
  const table = new ActivationTable<Activation>({
    clock: { now: () => now, after },
    idleMs: 100,
    max,
    evicted: ({ key }) => void evicted.push(key),
  })
  const addIdle = (key: string, slot = 0): Activation => {
    const activation = new Activation(key, slot)
    table.add(activation)
    table.unpin(activation)
    return activation
  }
  const pass = (ms: number): void => {
    now += ms
    for (const timer of timers) if (timer.at <= now && timers.delete(timer)) timer.callback()
  }
  return { table, evicted, timers, addIdle, pass }
}

t.test('an activation is evicted once it has been unpinned for idleMs', async (t) => {
  const { table, evicted, timers, addIdle, pass } = tableOf(10)
  const [, busy] = [addIdle('a'), addIdle('b'), addIdle('c')]
  table.pin(busy)
  table.pin(busy)
  pass(50)
  addIdle('d')
  t.equal(timers.size, 1)
  pass(50)
  t.same(evicted, ['a', 'c'])
  table.unpin(busy)
  pass(1_000)
  t.same([evicted, timers.size], [['a', 'c', 'd'], 0])
  table.unpin(busy)
  pass(100)
  t.same([evicted, table.size], [['a', 'c', 'd', 'b'], 0])
})

t.test('a full table evicts the least recently used activation, but no pinned one', async (t) => {
  const { table, evicted, addIdle } = tableOf(2)
  const first = addIdle('a')
  addIdle('b')
  table.pin(first)
  table.unpin(first)
  t.ok(table.add(new Activation('c', 0)))
  t.same(evicted, ['b'])
  table.pin(first)
  t.notOk(table.add(new Activation('d', 0)))
  t.same([table.size, table.get(0, 'd')], [2, undefined])
})

t.test('a deleted activation does not affect its successor', async (t) => {
  const { table, evicted, timers, addIdle, pass } = tableOf(10)
  const old = addIdle('a', 1)
  table.pin(old)
  table.delete(old)
  const [current, other] = [addIdle('a', 1), addIdle('b', 2)]
  table.unpin(old)
  table.delete(old)
  t.same([table.inSlot(1), table.inSlot(3), table.size], [[current], [], 2])
  t.equal(table.get(2, 'b'), other)
  table.clear()
  table.clear()
  t.same([table.all(), timers.size], [[], 0])
  pass(100)
  t.same(evicted, [])
})

t.test('many idle activations are evicted over several timer callbacks', async (t) => {
  const { table, addIdle, pass } = tableOf(10_000)
  for (let i = 0; i < 3_000; i++) addIdle(`${i}`)
  pass(100)
  t.equal(table.size, 1_000)
  pass(1)
  t.equal(table.size, 0)
})
