import t from 'tap'
import { OwnershipProtocol } from '../../../../lib/rings/ownership/index.js'
import { assignmentTerm, isAssignment } from '../../../../lib/rings/ownership/model/term.js'
import { deaf, enrolled, ONE_VOTER, rollOf } from '../helpers.js'

/** Lets `a` found a ring, after it has received the first digest of `b`. */
function found() {
  const view = rollOf([enrolled('a'), enrolled('b')])
  const acquisitions: unknown[][] = []
  const host = { ...deaf, acquired: (...given) => void acquisitions.push(given.slice(2)) }
  const options = { ...ONE_VOTER, mode: 'available', voters: [] } as const
  const config = { id: 'a', incarnation: 1, slots: 16, options, now: 0 }
  const protocol = new OwnershipProtocol({ host, work: host, view, ...config })
  const digest = { informed: false, asks: true, parts: protocol.claims.digest(), voters: 0 }
  protocol.receive(0, 'b', { kind: 'digest', ...digest })
  const slotOfB = [...Array(16).keys()].find((slot) => view.target(slot) === 'b')!
  return { claims: protocol.claims, slotOfB, acquisitions }
}

t.test('the founder names the first owners, who acquire slots without a past', async (t) => {
  const { claims, slotOfB, acquisitions } = found()
  t.same([claims.holder(slotOfB), claims.isAssigned(slotOfB)], ['b', true])
  t.same(acquisitions, [[undefined, 'join', []]])
})

t.test('the assignments of two founders differ, and stay assignments if declined', async (t) => {
  t.not(assignmentTerm('a'), assignmentTerm('b'))
  for (const id of ['a', 'b', 'c', 'd']) t.ok(isAssignment(assignmentTerm(id) + 1n))
})
