import t from 'tap'
import { createLeaseMethods } from '../../../../lib/base/lease-batches.js'
import { LeaseClient } from '../../../../lib/cluster/rings/driver/lease-client.js'
import { systemRuntime } from '../../../../lib/runtime/index.js'
import { simulate } from '../../../../sim/index.js'

const range = (from, length) => Array.from({ length }, (_, at) => from + at)
const slotsOf = ({ terms }) => terms.flatMap(({ slots }) => slots)
const grantAll = async (batch) => ({ slots: slotsOf(batch), seen: 0n })

/** Runs a client whose store decides batches with `respond`, and is passed through `wrap`. */
function withClient({ respond = grantAll, wrap = (store) => store }, main) {
  return simulate({ nodes: 1 }, (world) => {
    const [batches, grants, faults] = [[], [], []]
    const methods = createLeaseMethods((batch) => {
      batches.push(batch)
      return respond(batch, world)
    })
    const client = new LeaseClient({
      store: wrap(methods),
      runtime: {
        ...systemRuntime,
        now: () => world.now,
        after: (ms, callback) => world.node(0).after(ms, callback),
      },
      notifier: { fault: ({ code }) => void faults.push(code), log: () => {} },
      ring: 'gyre/jobs',
      ttlMs: 3_000,
      answerMs: 667,
    })
    /** Sends a request for each list of slots, with a giver and a term of its own. */
    function renew(...lists) {
      for (const [round, slots] of lists.entries()) {
        const wants = [{ term: BigInt(round), slots }]
        client.ask({ round, wants, asker: 'a/1', giver: `g/${round}` }, (grant) => {
          grants.push([grant.round, grant.slots, grant.seen])
        })
      }
      return world.sleep(100)
    }
    return main({ renew, batches, grants, faults, world })
  })
}

t.test('the requests of a round share one call, and keep their givers and tokens', (t) =>
  withClient({}, async ({ renew, batches, grants }) => {
    await renew([4, 2], [3])
    const terms = [
      { giver: 'g/0', token: 0n, slots: [4, 2] },
      { giver: 'g/1', token: 1n, slots: [3] },
    ]
    t.strictSame(batches, [{ ring: 'gyre/jobs', holder: 'a/1', ttlMs: 3_000, terms }])
    t.strictSame(grants, [
      [0, [4, 2], 0n],
      [1, [3], 0n],
    ])
  }),
)

t.test('a batch contains no slot twice', (t) =>
  withClient({}, async ({ renew, batches, grants }) => {
    await renew([1], [2, 3], [3], [4])
    t.same(batches.map(slotsOf), [
      [1, 2, 3],
      [3, 4],
    ])
    t.equal(grants.length, 4)
  }),
)

t.test('at most eight batches of at most 256 slots are in flight', (t) => {
  const respond = (batch, world) => world.sleep(300).then(() => grantAll(batch))
  return withClient({ respond }, async ({ renew, batches, grants, world }) => {
    await renew(...range(0, 20).map((at) => range(128 * at, 128)))
    t.same(
      batches.map((batch) => slotsOf(batch).length),
      Array(8).fill(256),
    )
    await world.sleep(600)
    t.same([batches.length, grants.length], [10, 20])
  })
})

t.test('a renewal does not wait for the token of a denied slot in its batch', async (t) => {
  const denying = (findSeen) => ({
    respond: async (_, world) => ({ slots: [1, 2], seen: world.sleep(400).then(findSeen) }),
  })
  const succeeds = denying(() => 7n)
  await withClient(succeeds, async ({ renew, grants, world }) => {
    await renew([2, 3], [1])
    t.strictSame(grants, [[1, [1], 0n]])
    await world.sleep(400)
    t.strictSame(grants[1], [0, [2], 7n])
  })
  const fails = denying(() => Promise.reject(new Error('connection lost')))
  await withClient(fails, async ({ renew, grants, faults, world }) => {
    await renew([2, 3], [1])
    await world.sleep(400)
    t.strictSame([grants, faults], [[[1, [1], 0n]], ['LEASES_DOWN']])
  })
})

t.test('the failure of a token that no request needs is ignored', (t) => {
  const respond = async (batch) => {
    return { slots: slotsOf(batch), seen: Promise.reject(new Error('read-only')) }
  }
  return withClient({ respond }, async ({ renew, grants, faults }) => {
    await renew([1])
    t.strictSame([grants, faults], [[[0, [1], 0n]], []])
  })
})

for (const [failure, respond] of Object.entries({
  rejects: () => Promise.reject(new Error('connection refused')),
  hangs: () => new Promise(() => {}),
})) {
  t.test(`a batch that ${failure} is reported once, and frees its call`, (t) =>
    withClient({ respond }, async ({ renew, batches, grants, faults, world }) => {
      for (let round = 0; round < 10; round++)
        await renew([1], [2], [3]).then(() => world.sleep(2_000))
      t.same([batches.length, grants, faults], [10, [], ['LEASES_DOWN']])
    }),
  )
}

for (const [how, wrap] of Object.entries({
  overrides: (store, spy) => ({ ...store, acquire: (request) => spy(store.acquire(request)) }),
  replaces(store, spy) {
    const { acquire } = store
    return Object.assign(store, { acquire: (request) => spy(acquire(request)) })
  },
  intercepts(store, spy) {
    const get = (target, name) => {
      if (name === 'acquire') return (request) => spy(target.acquire(request))
      return typeof target[name] === 'function' ? target[name].bind(target) : target[name]
    }
    return new Proxy(store, { get })
  },
  proxies(store, spy) {
    const apply = (acquire, _, [request]) => spy(acquire(request))
    return { ...store, acquire: new Proxy(store.acquire, { apply }) }
  },
})) {
  t.test(`a store that ${how} only acquire receives a call for each term`, (t) => {
    const calls = []
    const spy = (call) => calls[calls.push(call) - 1]
    return withClient({ wrap: (store) => wrap(store, spy) }, async ({ renew, grants }) => {
      await renew([1], [2], [3])
      t.same([calls.length, grants.length], [3, 3])
    })
  })
}

t.test('a store that wraps both methods receives batches', (t) => {
  const wrap = (store) => ({
    ...store,
    prefix: 'tenant/',
    acquire: (request) => store.acquire(request),
    acquireBatch(batch) {
      return store.acquireBatch({ ...batch, ring: this.prefix + batch.ring })
    },
  })
  return withClient({ wrap }, async ({ renew, batches, grants }) => {
    await renew([1], [2], [3])
    t.same([batches.map(({ ring }) => ring), grants.length], [['tenant/gyre/jobs'], 3])
  })
})

t.test('a copy of a store still receives batches', (t) =>
  withClient({ wrap: (store) => ({ ...store }) }, async ({ renew, batches }) => {
    await renew([1], [2], [3])
    t.equal(batches.length, 1)
  }),
)

t.test('the simulated store decides batches, as the real stores do', (t) =>
  simulate({ nodes: 1 }, async (world) => {
    const { acquire, acquireBatch } = world.node(0).store.leases
    const request = { ring: 'gyre/jobs', ttlMs: 3_000 }
    await acquire({ ...request, holder: 'b/1', giver: '', token: 5n, slots: [1, 2] })
    const terms = [
      { giver: '', token: 6n, slots: [1, 3] },
      { giver: 'b/1', token: 7n, slots: [2] },
    ]
    const grant = await acquireBatch({ ...request, holder: 'a/1', terms })
    t.strictSame(grant, { slots: [3, 2], seen: 5n })
  }),
)
