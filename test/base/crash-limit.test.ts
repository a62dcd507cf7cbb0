import t from 'tap'
import { CrashLimit } from '../../lib/base/crash-limit.js'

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
