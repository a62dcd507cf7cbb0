import t from 'tap'
import { HandoffReceiver } from '../../../../lib/rings/ownership/handoff/handoff-receiver.js'
import { nothing } from '../helpers.js'

/** The member `a` of a ring with live objects knows that `heir` holds slot 1, and `sender` slot 2. */
function receiverWith(others: string[]) {
  const [contradicted, prepared] = [[], []] as number[][][]
  const receiver = new HandoffReceiver({
    id: 'a',
    view: { participants: ['a'] },
    guard: { hasOnlyObjects: true },
    held: new Map(),
    claims: { holder: (slot) => (slot === 1 ? 'heir' : 'sender') },
    claimSync: { others, sendClaims: (_to, slots) => contradicted.push(slots) },
    awaited: { announce: nothing },
    work: { prepare: (_from, _move, slots) => prepared.push(slots) },
  })
  const prepareAt = (now: number) => receiver.prepare(now, 'sender', { move: 1, slots: [1, 2] })
  return { prepareAt, contradicted, prepared }
}

t.test('a handoff of a slot that has an heir waits until its sender has been told', async (t) => {
  const { prepareAt, contradicted, prepared } = receiverWith(['heir', 'sender'])
  for (const now of [0, 299]) prepareAt(now)
  t.same([contradicted, prepared], [[[1], [1]], []])
  prepareAt(300)
  t.same(prepared, [[1, 2]])
})

t.test('the wait starts only once the sender is back', async (t) => {
  const others = ['heir']
  const { prepareAt, prepared } = receiverWith(others)
  for (const now of [0, 5_000]) prepareAt(now)
  others.push('sender')
  prepareAt(5_299)
  t.same(prepared, [])
  prepareAt(5_300)
  t.same(prepared, [[1, 2]])
})
