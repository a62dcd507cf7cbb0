import t from 'tap'
import { measureRequestCosts } from '../../experiments/request-costs.js'

const measure = async (inject) => {
  const limits = { maxFailed: 0, maxMovesPerSlot: 1 }
  const rows = await measureRequestCosts({ hosts: 2, seconds: 10 }, 1, limits, inject)
  return rows.map(({ measured }) => Number(measured))
}

t.test('the request costs count failed requests and moved slots', async (t) => {
  t.same(await measure(() => {}), [0, 0])
  const [failed, moves] = await measure((world) => world.kill(0))
  t.equal(failed, 0)
  t.ok(moves > 100 && moves < 156, `${moves} of 256 slots move`)
  const [rejected] = await measure((world) => world.processAt(1).cluster.close())
  t.equal(rejected, 100)
})
