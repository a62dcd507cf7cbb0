import t from 'tap'
import { MemoryAccount } from '../../../lib/base/load/memory-account.js'
import { FailureLog } from '../../../lib/entities/reports/failure-log.js'

let now = 0
const kindsOf = (log: FailureLog, key?: string): string[] => log.list(key).map(({ kind }) => kind)
t.beforeEach(() => void (now = 0))

t.test('consecutive failures are counted until the work succeeds', async (t) => {
  const log = new FailureLog(() => now, new MemoryAccount())
  log.add('a', 'alarm', 'first')
  now = 5
  log.add('a', 'alarm', 'second')
  t.same(log.list(), [{ key: 'a', kind: 'alarm', message: 'second', count: 2, since: 0, at: 5 }])
  log.clear('a', 'commit')
  log.clear('a', 'alarm')
  t.same(log.list('a'), [])
  log.add('a', 'alarm', 'third')
  t.match(log.list('a'), [{ count: 1, since: 5 }])
})

t.test('a failure expires, but later after a long backoff or for an unusable record', async (t) => {
  const log = new FailureLog(() => now, new MemoryAccount())
  for (const kind of ['call', 'record', 'version'] as const) log.add('a', kind, '')
  log.add('a', 'alarm', '', 600_000)
  now = 150_000
  t.same(kindsOf(log), ['record', 'version', 'alarm'])
  now = 750_000
  t.same(kindsOf(log), ['record', 'version'])
  t.same(
    (['alarm', 'record', 'commit'] as const).map((kind) => log.ofKind(kind).length),
    [0, 1, 0],
  )
  now = 3_600_000
  log.add('a', 'call', '')
  t.match(log.list(), { length: 1, 0: { count: 1, since: now } })
})

t.test('the log is bounded, and failing calls do not displace other failures', async (t) => {
  const log = new FailureLog(() => now++, new MemoryAccount())
  log.add('a', 'alarm', `${'x'.repeat(1_023)}😀`)
  for (let i = 0; i < 2_000; i++) log.add(`k${i}`, 'call', '')
  t.same([log.list().length, log.list()[0].key], [1_025, 'k1999'])
  t.equal(log.list('a')[0].message, `${'x'.repeat(1_023)}\ufffd`)
  log.forget((key) => key !== 'a')
  t.same(kindsOf(log), ['alarm'])
})

t.test('the logs of a process share 2 % of its heap, and calls give way first', async (t) => {
  const memory = new MemoryAccount()
  memory.measured(5_000_000, 0)
  const logs = Array.from({ length: 3 }, () => new FailureLog(() => now, memory))
  const sizes = (): number[] => logs.map((log) => log.list().length)
  // Each entry is charged with 1,000 bytes, so there is room for 100.
  const fail = (log: FailureLog, kind: 'call' | 'alarm', count: number): void => {
    for (let n = 0; n < count; n++) log.add(`${1_000 + n}`, kind, 'x'.repeat(596))
  }
  fail(logs[0], 'alarm', 60)
  for (const log of logs.slice(1)) fail(log, 'call', 200)
  t.same(sizes(), [60, 20, 20])
  fail(logs[1], 'alarm', 200)
  t.same(sizes(), [50, 50, 0])
  logs[1].close()
  for (const log of logs.slice(1)) fail(log, 'call', 200)
  t.same(sizes(), [50, 0, 50], 'a closed log takes no room')
})
