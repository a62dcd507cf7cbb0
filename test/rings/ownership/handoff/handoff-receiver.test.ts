import t from 'tap'
import { HandoffReceiver } from '../../../../lib/rings/ownership/handoff/handoff-receiver.js'
import { nothing } from '../helpers.js'

/** The member `a` owns slot 1, which `sender` is about to hand off together with slot 2. */
function secondOwner() {
  const [described, prepared] = [[], []] as number[][][]
  const held = new Map([[1, {}]])
  const receiver = new HandoffReceiver({
    id: 'a',
    view: { participants: ['a'] },
    held,
    copies: { send: (_now, _to, slots) => described.push(slots) },
    awaited: { announce: nothing },
    work: { prepare: (_from, _move, slots) => prepared.push(slots) },
  })
  const prepareAt = (now: number) => receiver.prepare(now, 'sender', { move: 1, slots: [1, 2] })
  return { prepareAt, held, described, prepared }
}

t.test('a handoff to a second owner waits until the conflict has ended', async (t) => {
  const { prepareAt, held, described, prepared } = secondOwner()
  for (const now of [0, 100]) prepareAt(now)
  t.same([described, prepared], [[[1], [1]], []])
  held.delete(1)
  prepareAt(200)
  t.same(prepared, [[1, 2]])
})

t.test('a sender that never compares its copy delays its handoff by three seconds', async (t) => {
  const { prepareAt, prepared } = secondOwner()
  for (const now of [0, 2_999]) prepareAt(now)
  t.same(prepared, [])
  prepareAt(3_000)
  t.same(prepared, [[1, 2]])
})
