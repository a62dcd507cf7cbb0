import t from 'tap'
import { errorOf, never, withMembers } from '../members.js'
import { openQueue, range } from './queues.js'

/** Opens a queue whose owner caches no idle key for long, and has just seen many new keys. */
async function withNewKeys(handler, options, body): Promise<void> {
  await withMembers(2, async (members, world) => {
    const all = await openQueue(members, handler, options)
    let count = 0
    const addNew = async (length = 60): Promise<void> => {
      for (const _ of range(length)) await all[0].get(`new ${count++}`).add('new')
    }
    /** Moves all keys to the first member, which has not loaded those of the second member. */
    async function moveKeys(): Promise<void> {
      members.clusters[1].setTraits({ weight: 0 })
      await world.sleep(5_000)
      await addNew()
    }
    const key = range(99)
      .map(String)
      .find((one) => all[1].ring.owns(one))
    await body({ members, world, jobs: all[0], key, addNew, moveKeys })
  })
}

t.test('a queue that uses each key once loads hardly any row', (t) => {
  let done = 0
  return withNewKeys(
    () => done++,
    {},
    async ({ members, world, addNew }) => {
      let loads = 0
      members.intercept.load = (real) => (loads++, real())
      await addNew(200)
      await world.sleep(100)
      t.equal(done, 200)
      t.ok(loads < 40, `${loads} loads`)
    },
  )
})

t.test('a key that has a row after all keeps its jobs, their order and their ids', (t) => {
  const ran = []
  const handler = (job) => job !== 'new' && ran.push(job)
  return withNewKeys(handler, {}, async ({ members, world, jobs, key, moveKeys }) => {
    const id = await jobs.get(key, { callId: 'first' }).add('first')
    await moveKeys()
    const etags = []
    members.intercept.commit = (real, one, etag) => (one === key && etags.push(etag), real())
    const again = jobs.get(key, { callId: 'first' }).add('first')
    await Promise.all(range(5).map((job) => jobs.get(key).add(job)))
    await world.sleep(1_000)
    t.equal(etags[0], undefined, 'the owner has assumed that the key has no row')
    t.equal(await again, id)
    t.same(ran, ['first', ...range(5)])
    t.same(members.faults, [])
  })
})

t.test('a key whose row an owner has not expected still obeys maxJobs', (t) => {
  const handler = (job) => job !== 'new' && never()
  return withNewKeys(handler, { maxJobs: 1 }, async ({ members, jobs, key, addNew }) => {
    await jobs.get('template').add('old')
    await members.put('jobs', key, (await members.row('jobs', 'template')).data)
    await addNew()
    t.match(await errorOf(jobs.get(key).add('further')), { code: 'BUSY' })
  })
})
