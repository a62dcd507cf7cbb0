import t from 'tap'
import { OWNER_LOST, OWNERS_LOST, OwnerSearch } from '../../../lib/adapters/http/owner-search.js'

const [a, b] = ['a', 'b'].map((id) => ({ id, instance: id }) as never)

/** Starts a search that has lost an attempt on each of the owners. */
function afterLosses(owners: never[], isIsolated: boolean, timeoutMs = 5_000) {
  const network = { survival: 'unknown' }
  const peers = {
    clock: performance,
    live: () => a,
    wasBlockedSince: () => false,
    isMoving: () => false,
    hasLeft: () => false,
    isIsolated: () => isIsolated,
    watchSurvival: () => () => network.survival,
  }
  const ring = { name: 'r', peers, slotOf: () => 1, owner() {} } as never
  const search = new OwnerSearch({ ring, timeoutMs, isTimeoutSet: true }, 'k')
  for (const owner of owners) search.lost(owner)
  return { search, network }
}

t.test('two lost attempts end the search of a member that is not isolated', async (t) => {
  t.notOk(afterLosses([a], false).search.isExhausted)
  t.ok(afterLosses([a, b], false).search.isExhausted)
  t.ok(afterLosses([a, a], false).search.isExhausted)
})

t.test('an isolated member continues once the owners have responded again', async (t) => {
  t.notOk(afterLosses([a, a], true).search.isExhausted)
  const { search, network } = afterLosses([a, b], true)
  t.notOk(search.isExhausted)
  setTimeout(() => (network.survival = 'survived'), 50)
  t.same([await search.pause(), network.survival], [true, 'survived'])
})

t.test('an isolated member stops once the owners are known to have ended', async (t) => {
  const { search, network } = afterLosses([a, b], true)
  setTimeout(() => (network.survival = 'ended'), 50)
  t.equal(await search.pause(), false)
  t.equal(search.explainLoss({ report() {} }), OWNERS_LOST)
})

t.test('a member that stays isolated reports its own network at the timeout', async (t) => {
  const { search } = afterLosses([a, b], true, 50)
  const faults: string[] = []
  t.equal(await search.pause(), false)
  t.equal(search.explainLoss({ report: ({ message }) => faults.push(message) }), OWNER_LOST)
  t.match(faults, [/check this member's network/])
})

t.test('the wait for the report of a block does not use up the timeout of a retry', async (t) => {
  const { search } = afterLosses([a], false, 500)
  const startedAt = performance.now()
  t.equal(await search.willResume(a, 'PUT'), false)
  t.ok(search.leftMs + performance.now() - startedAt > 1_000)
})
