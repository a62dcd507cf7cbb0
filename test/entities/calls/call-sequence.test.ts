import t from 'tap'
import { CallSequence, DurableSequence } from '../../../lib/entities/calls/call-sequence.js'

t.test('the floors are the lowest unfinished numbers, for a target and overall', async (t) => {
  const sequence = new CallSequence()
  const [first, second, third] = ['a', 'b', 'a'].map((target) => sequence.take(target))
  t.same([third.floor, third.rootFloor], [first.seq, first.seq])
  t.same([second.floor, second.rootFloor], [second.seq, first.seq])
  first.finish()
  t.same([third.floor, third.rootFloor], [third.seq, second.seq])
  third.finish()
  const fourth = sequence.take('a')
  t.ok(fourth.seq > third.seq)
  t.same([fourth.floor, fourth.rootFloor], [fourth.seq, second.seq])
})

t.test('an abandoned ticket does not hold back the floors of later calls', async (t) => {
  const sequence = new DurableSequence()
  const abandoned = sequence.take('a')
  sequence.abandon(abandoned)
  const next = sequence.take('a')
  t.not(next.caller, abandoned.caller)
  t.equal(next.rootFloor, next.seq)
})
