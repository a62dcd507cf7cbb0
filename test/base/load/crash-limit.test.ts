import t from 'tap'
import { CrashLimit, type Process, type Survival } from '../../../lib/base/load/crash-limit.js'

const [a, b, c] = ['a', 'b', 'c'].map((id) => ({ id, instance: '1' }))
const nobodyLeft = { hasLeft: () => false }

function after(...losses: (typeof a)[]): CrashLimit {
  const limit = new CrashLimit()
  for (const owner of losses) limit.lost(owner)
  return limit
}

t.test('a third process receives no attempt after two have stopped responding', async (t) => {
  t.ok(after(a).allows(c, nobodyLeft))
  t.notOk(after(a, b).allows(c, nobodyLeft))
  t.equal(after(a, b).names, '"a" and "b"')
  t.ok(after(a, b).allows(b, nobodyLeft), 'a suspect may still be alive')
})

t.test('a process counts once, and its successor counts separately', async (t) => {
  t.ok(after(a, a, a).allows(c, nobodyLeft))
  t.notOk(after(a, { ...a, instance: '2' }).allows({ ...a, instance: '3' }, nobodyLeft))
})

t.test('a process that has responded or left does not count', async (t) => {
  const limit = after(a, b)
  limit.responded(a)
  t.ok(limit.allows(c, nobodyLeft))
  t.ok(after(a, b).allows(c, { hasLeft: (id) => id === 'b' }))
})

t.test('an attempt in flight can be counted without being recorded', async (t) => {
  const limit = after(a)
  t.same([limit.including(b).allows(c, nobodyLeft), limit.allows(c, nobodyLeft)], [false, true])
})

t.test('crashes during earlier attempts count', async (t) => {
  const limit = new CrashLimit(1)
  t.notOk(limit.isReached(nobodyLeft))
  limit.lost(a)
  t.same([limit.count, limit.isReached(nobodyLeft)], [2, true])
})

/** The view of a member that has lost contact with most hosts. */
function isolation(fates: Record<string, Survival>) {
  const ignoredLists: (readonly string[])[] = []
  return {
    ignoredLists,
    isIsolated: (ignored: readonly string[]) => ignoredLists.push(ignored) > 0,
    watchSurvival: (process: Process) => () => fates[process.id],
  }
}

t.test('a loss during isolation is undecided until its process responds or ends', async (t) => {
  const fates: Record<string, Survival> = { a: 'unknown', b: 'unknown' }
  const limit = new CrashLimit()
  const verdict = () => [limit.allows(c, nobodyLeft), limit.isUndecided(nobodyLeft)]
  for (const owner of [a, b]) limit.lost(owner, isolation(fates))
  t.same(verdict(), [false, true])
  t.match(limit.doubt, 'cannot confirm that "a" and "b" survived')
  fates.a = 'survived'
  t.same([verdict(), limit.names, limit.predecessorOf(c)?.id], [[true, false], '"b"', 'b'])
  fates.a = fates.b = 'ended'
  t.same(verdict(), [false, false], 'an excused process counts again if it ends')
})

t.test('an excused process is protected like any other', async (t) => {
  const limit = new CrashLimit()
  limit.lost(a, isolation({ a: 'survived' }))
  for (const owner of [b, c]) limit.lost(owner)
  t.notOk(limit.allows(a, nobodyLeft))
})

t.test(
  'a process that responds again is not excused unless this member was isolated',
  async (t) => {
    const limit = new CrashLimit()
    const connected = { ...isolation({ a: 'survived', b: 'survived' }), isIsolated: () => false }
    for (const owner of [a, b]) limit.lost(owner, connected)
    t.same([limit.allows(c, nobodyLeft), limit.isUndecided(nobodyLeft)], [false, false])
  },
)

t.test('the silence of a counted process is no evidence of isolation', async (t) => {
  const check = isolation({ b: 'unknown', c: 'unknown' })
  const limit = after(a)
  for (const owner of [b, c]) limit.lost(owner, check)
  t.same(check.ignoredLists, [['a'], ['a']])
})
