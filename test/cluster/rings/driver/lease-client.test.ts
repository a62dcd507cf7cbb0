import t from 'tap'
import { LeaseClient } from '../../../../lib/cluster/rings/driver/lease-client.js'
import { systemRuntime } from '../../../../lib/runtime/index.js'
import { simulate } from '../../../../sim/index.js'

/** Runs a client whose requests time out after 667 ms, as with the default options. */
function withClient(main) {
  return simulate({ nodes: 1 }, (world) => {
    let [running, respond, result] = [0]
    async function acquire({ slots, token }) {
      result.concurrency = Math.max(result.concurrency, ++running)
      result.calls++
      await respond(token).finally(() => running--)
      return { slots, seen: 0n }
    }
    const client = new LeaseClient({
      store: { acquire },
      runtime: {
        ...systemRuntime,
        now: () => world.now,
        after: (ms, callback) => world.node(0).after(ms, callback),
      },
      notifier: { fault: () => {}, log: () => {} },
      ring: 'gyre/jobs',
      ttlMs: 3_000,
      answerMs: 667,
    })
    /** Sends one round, with a request for each of the given numbers of terms. */
    async function renew(termCounts, latency) {
      respond = typeof latency === 'number' ? () => world.sleep(latency) : latency
      result = { concurrency: 0, calls: 0, granted: 0 }
      for (const length of termCounts) {
        const wants = Array.from({ length }, (_, slot) => ({ term: BigInt(slot), slots: [slot] }))
        client.ask(
          { round: 1, wants, asker: 'a/1', giver: '' },
          ({ slots }) => (result.granted += slots.length),
        )
      }
      await world.sleep(5_000)
      return { ...result, isDown: client.isDown }
    }
    return main(renew, world)
  })
}

for (const [terms, latencyMs, concurrency] of [
  [[8], 5, 1],
  [[6], 100, 1],
  [[6], 120, 3],
  [[2], 400, 2],
  [[8], 600, 8],
  [[4, 3, 1], 600, 8],
  [[16], 300, 8],
]) {
  t.test(
    `${terms.join(' + ')} terms at ${latencyMs} ms are renewed in time, ${concurrency} at a time`,
    (t) => {
      return withClient(async (renew) => {
        await renew(terms, latencyMs)
        const granted = terms.reduce((sum, count) => sum + count)
        t.same(await renew(terms, latencyMs), {
          concurrency,
          calls: granted,
          granted,
          isDown: false,
        })
      })
    },
  )
}

t.test('the requests of a round share the limit of eight calls', (t) => {
  return withClient(async (renew) => {
    await renew([2], 150)
    t.has(await renew(Array(10).fill(4), 150), { concurrency: 8, granted: 40, isDown: false })
  })
})

t.test('each retry leaves only one call in a store that has stopped responding', (t) => {
  return withClient(async (renew) => {
    const hang = () => new Promise(() => {})
    await renew([6], 400)
    t.has(await renew([6], hang), { calls: 6, isDown: true })
    t.has(await renew([6], hang), { calls: 1, isDown: true })
    await renew([6], 400)
    t.has(await renew([6], 400), { granted: 6, isDown: false }, 'lost calls use up no capacity')
  })
})

t.test('a request fails, and makes no further calls, if one of its calls fails', (t) => {
  return withClient(async (renew, world) => {
    await renew([2], 300)
    const failOne = (token) =>
      token === 1n ? Promise.reject(new Error('denied')) : world.sleep(300)
    t.has(await renew([12], failOne), { calls: 8, granted: 0, isDown: true })
  })
})

t.test('a fast store needs only one connection after a slow call or a stall', (t) => {
  return withClient(async (renew, world) => {
    await renew([1], 500)
    t.has(await renew([6], 5), { concurrency: 1 })
    await renew([1, 1], () => world.sleep(3_000))
    t.has(await renew([6], 5), { concurrency: 1 })
  })
})

t.test('calls run in series for a minute if the store denies further connections', (t) => {
  return withClient(async (renew, world) => {
    await renew([2], 200)
    await renew([4], (token) => (token > 0n ? Promise.reject(new Error('full')) : world.sleep(200)))
    t.has(await renew([4], 200), { concurrency: 1, granted: 4 })
    await world.sleep(50_000)
    t.has(await renew([4], 200), { concurrency: 3, isDown: false })
  })
})

t.test('a denial without a token does not count as a refusal', async (t) => {
  const tokens = [0n, 9n]
  const client = new LeaseClient({
    store: { acquire: async () => ({ slots: [], seen: tokens.shift() }) },
    runtime: systemRuntime,
    notifier: { fault: () => {}, log: () => {} },
    ring: 'gyre/jobs',
    ttlMs: 3_000,
    answerMs: 60_000,
  })
  const first = await new Promise((resolve) => {
    for (const round of [1, 2])
      client.ask({ round, wants: [{ term: 7n, slots: [round] }], asker: 'a/1', giver: '' }, resolve)
  })
  t.has(first, { round: 2, seen: 9n })
})
