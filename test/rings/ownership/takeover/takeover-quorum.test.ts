import t from 'tap'
import { TakeoverQuorum } from '../../../../lib/rings/ownership/takeover/takeover-quorum.js'
import { nothing } from '../helpers.js'

/** The member `a` of a ring with live objects has lost both of its peers. */
function quorumWith(exited: string[]): TakeoverQuorum {
  const view = { participants: ['a'], baseline: new Set(['a', 'b', 'c']), minority: true }
  const options = { mode: 'available', intervalMs: 10 }
  const guard = { minorityWaitMs: 30_000, hasExited: (id) => exited.includes(id) }
  return new TakeoverQuorum('a', view, options, { requestDigest: nothing }, guard)
}

t.test('a member that may have missed the founding waits before it takes free slots', async (t) => {
  const quorum = quorumWith(['b'])
  t.notOk(quorum.allows(0))
  t.notOk(quorum.round(29_999))
  t.ok(quorum.round(30_000))
  t.ok(quorum.allows(30_000))
})

t.test('a member whose peers have all exited takes free slots immediately', async (t) => {
  t.ok(quorumWith(['b', 'c']).allows(0))
})
