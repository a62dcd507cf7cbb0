import t from 'tap'
import { Rng } from '../../../lib/base/rng.js'
import { RoomWaiters } from '../../../lib/base/load/room-waiters.js'

const TIMEOUT_MS = 1_000

t.test('the oldest waiter with enough time left goes first, as in a sorted list', async (t) => {
  const rng = new Rng(1)
  const waiters = new RoomWaiters<number>()
  let model: { id: number; owner: string; rank: number }[] = []
  let mismatches = 0
  for (let id = 0; id < 5_000; id++) {
    const [choice, owner] = [rng.below(10), `owner-${rng.below(2)}`]
    if (choice < 5) {
      const beganAt = TIMEOUT_MS * rng.fraction()
      waiters.add(id, owner, TIMEOUT_MS, beganAt, beganAt + TIMEOUT_MS)
      model.push({
        id,
        owner,
        rank: beganAt > TIMEOUT_MS / 2 ? beganAt : 10 * TIMEOUT_MS - beganAt,
      })
      continue
    }
    const [first] = model.filter((one) => one.owner === owner).sort((a, b) => a.rank - b.rank)
    const isTaken = choice === 9 && id > 2_000
    const removed = isTaken ? first?.id : (model[rng.below(model.length || 1)]?.id ?? -1)
    if (!isTaken) waiters.delete(removed)
    else if (waiters.take(owner) !== removed) mismatches++
    model = model.filter((one) => one.id !== removed)
  }
  t.equal(mismatches, 0)
  t.equal(waiters.take('unknown'), undefined)
  t.same(
    waiters.all(),
    model.map(({ id }) => id),
  )
})
