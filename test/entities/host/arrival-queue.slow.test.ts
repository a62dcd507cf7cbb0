import t from 'tap'
import { Rng } from '../../../lib/base/rng.js'
import { ArrivalQueue } from '../../../lib/entities/host/arrival-queue.js'

t.test(
  'the queue yields its items in the order of their arrival, as a sorted list does',
  async (t) => {
    const rng = new Rng(1)
    const queue = new ArrivalQueue<{ order: number; isWithdrawn: boolean }>()
    let model: { order: number; isWithdrawn: boolean }[] = []
    let mismatches = 0
    for (let step = 0; step < 5_000; step++) {
      const choice = rng.below(step % 1_000 < 500 ? 6 : 10)
      if (choice < 4) {
        const item = {
          order: step - (choice === 0 ? rng.below(100) + step / 10_000 : 0),
          isWithdrawn: false,
        }
        queue.add(item)
        model.push(item)
      } else if (model.length > 0)
        model[choice === 4 ? rng.below(model.length) : 0].isWithdrawn = true
      model = model.filter(({ isWithdrawn }) => !isWithdrawn).sort((a, b) => a.order - b.order)
      if (queue.first !== model[0] || queue.values().length !== model.length) mismatches++
    }
    t.equal(mismatches, 0)
  },
)
