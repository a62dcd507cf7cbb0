import t from 'tap'
import { countsOf } from '../../../lib/base/status/queue-view.js'
import { runOperation } from '../../../lib/entities/backups/index.js'
import { Account } from '../../support/accounts.js'
import { keyOn, never, sleep, withMembers } from '../members.js'
import { openQueue, problemsOf, range } from './queues.js'

/** Runs the operations of the admin server on the first member. */
function operatorOf({ world, clusters }) {
  const run = (name, request = {}): Promise<any> =>
    world.node(0).run(() => runOperation(clusters[0], 'jobs', name, request))
  return {
    run,
    counts: async () => countsOf(await run('figures')),
    show: (key, more = {}) => run('queues.jobs', { key, ...more }),
    change: async (action, key, job?) => (await run('queues.change', { action, key, job })).changed,
  }
}

/** Opens a queue in which a job's text says what the job does, until `isFixed` is set. */
async function openScripted(members, options = {}) {
  const service = { isFixed: false, done: [] }
  function handler(job, { key }) {
    if (!service.isFixed && /^(fail|bad)/.test(job)) throw new Error(`503 for ${job}`)
    if (!service.isFixed && job === 'hang') return never()
    service.done.push(`${key} ${job}`)
  }
  const retry = ({ message }) => !message.includes('bad') && 3_600_000
  const all = await openQueue(members, handler, { retry, ...options })
  const add = async (key, ...jobs) => {
    const ids = []
    for (const job of jobs) ids.push(await all[0].get(key).add(job))
    await sleep(1_000)
    return ids
  }
  return Object.assign(service, { all, jobs: all[0], add, ...operatorOf(members) })
}

t.test('the view counts each job once, and names the keys that need attention', async (t) => {
  await withMembers(2, async (members, world) => {
    const { add, counts, run } = await openScripted(members)
    await add('hanging', 'hang', 'ok')
    await add('blocked', 'fail', 'ok', 'ok', 'ok')
    await add('aside', 'bad', 'bad', 'ok')
    for (const key of range(20)) await add(`other ${key}`, 'hang')
    await world.sleep(5_000)
    t.match(await counts(), {
      waiting: 4,
      running: 21,
      failing: 1,
      setAside: 2,
      gaps: { length: 0 },
    })
    t.ok((await counts()).longestAttemptMs >= 27_000)
    const { keys } = await run('queues.keys')
    const byKey = Object.fromEntries(keys.map((one) => [one.key, one]))
    t.match(keys[0], { key: 'blocked', jobs: 4, failures: 1, notes: ['longest backlog'] })
    t.same(byKey.hanging.notes, ['oldest job', 'longest attempt'])
    t.match(byKey.aside, { jobs: 0, setAside: 2 })
    t.ok(keys.length < 10)
  })
})

t.test('the pages of a key list all jobs in order, and each page loads few rows', async (t) => {
  await withMembers(1, async (members) => {
    const codec = {
      stringify: (value) => `v${JSON.stringify(value)}`,
      parse: (text) => JSON.parse(text.slice(1)),
    }
    const { add, show, change } = await openScripted(members, { codec })
    const aside = await add('a', ...range(150).map((n) => `bad ${n}`))
    const [current, ...waiting] = await add('a', 'fail', ...range(400).map((n) => `ok ${n}`))
    for (const at of [70, 1]) t.equal(await change('discard', 'a', aside.splice(at, 1)[0]), 1)
    t.match(await show('a'), {
      current: {
        id: current,
        data: 'v"fail"',
        attempts: 1,
        error: '503 for fail',
        retryAt: Number,
      },
      waiting: { total: 400, jobs: { length: 20, 0: { data: 'v"ok 0"' } } },
      setAside: { total: 148, jobs: [{ error: '503 for bad 0' }, { data: 'v"bad 2"' }] },
    })
    for (const [name, ids] of Object.entries({ waiting, setAside: aside })) {
      const [listed, loads] = [[], []]
      for (let from = 0; from !== undefined;) {
        loads.unshift(0)
        members.intercept.load = (real) => (loads[0]++, real())
        const page = (await show('a', { [`${name}From`]: from }))[name]
        listed.push(...page.jobs.map(({ id }) => id))
        from = page.next
      }
      t.same(listed, ids)
      t.ok(Math.max(...loads) <= 7, `${loads}`)
    }
  })
})

t.test('an action on a job changes only that job, and nothing once it has ended', async (t) => {
  await withMembers(2, async (members, world) => {
    const service = await openScripted(members)
    const { add, show, change, done } = service
    const key = keyOn(service.all[1])
    const [first, second, third] = await add(key, 'fail 1', 'fail 2', 'ok')
    for (const action of ['retry', 'set-aside', 'replay', 'discard'])
      t.equal(await change(action, key, third), 0, `${action} ignores a waiting job`)
    t.equal(await change('retry', key, first), 1)
    await world.sleep(1_000)
    t.match(await show(key), { current: { id: first, attempts: 2 } })
    t.same([await change('set-aside', key, first), await change('set-aside', key, first)], [1, 0])
    await world.sleep(1_000)
    t.same([await change('retry', key, first), await change('set-aside', key, first)], [0, 0])
    t.match(await show(key), {
      current: { id: second, attempts: 1 },
      setAside: { jobs: [{ id: first, error: '503 for fail 1' }] },
    })
    service.isFixed = true
    t.same([await change('replay', key, first), await change('replay', key, first)], [1, 0])
    t.equal(await change('retry', key, second), 1)
    await world.sleep(1_000)
    t.same(done, [`${key} fail 2`, `${key} ok`, `${key} fail 1`])
  })
})

t.test('the actions on a whole key count its jobs, also during a pause', async (t) => {
  const left = { replay: ['fail', 'ok', 'bad 1', 'bad 3'], discard: ['fail', 'ok'], clear: [] }
  for (const [action, expected] of Object.entries(left)) {
    await withMembers(1, async (members, world) => {
      const service = await openScripted(members)
      const { add, jobs, change, counts, done } = service
      const ids = await add('a', 'bad 1', 'bad 2', 'bad 3', 'fail')
      const repeat = () => jobs.get('a', { callId: 'once' }).add('ok')
      await repeat()
      await change('discard', 'a', ids[1])
      await jobs.tasks.pause()
      t.same(
        [await change(action, 'a'), await change(action, 'a')],
        [action === 'clear' ? 4 : 2, 0],
      )
      await world.sleep(1_000)
      await repeat()
      t.match(await jobs.get('a').status(), { jobs: expected.length, failed: 0 }, action)
      t.match(await counts(), { setAside: 0, pause: 'paused' })
      service.isFixed = true
      await jobs.tasks.resume()
      await change('retry', 'a', ids[3])
      await world.sleep(2_000)
      t.same(
        done,
        expected.map((job) => `a ${job}`),
      )
      t.same([await Array.fromAsync(jobs.keys()), problemsOf(members)], [[], []])
    })
  }
})

t.test('a job that is set aside during a discard is either counted or kept', async (t) => {
  await withMembers(1, async (members) => {
    const { add, change, jobs } = await openScripted(members)
    for (const delayMs of [0, 1, 2, 4, 8, 16]) {
      const key = `after ${delayMs} ms`
      const ids = await add(key, 'bad 1', 'bad 2', 'bad 3', 'hang')
      // The state remembers a gap in the list.
      await change('discard', key, ids[1])
      const [, discarded] = await Promise.all([
        change('set-aside', key, ids[3]),
        sleep(delayMs).then(() => change('discard', key)),
      ])
      await sleep(1_000)
      t.equal(discarded + (await jobs.get(key).status()).failed, 3, key)
    }
  })
})

t.test('clearing a key aborts its running job, and later jobs still run', async (t) => {
  await withMembers(1, async (members) => {
    const signals = []
    const [jobs] = await openQueue(
      members,
      (job, { signal }) => signals.push(signal) < 2 && never(),
    )
    await Promise.all(range(300).map((job) => jobs.get('a').add(job)))
    await sleep(1_000)
    const [cleared] = await Promise.all([
      operatorOf(members).change('clear', 'a'),
      sleep(1).then(() => jobs.get('a').add(1)),
    ])
    await sleep(1_000)
    t.same([signals[0].aborted, cleared + signals.length], [true, 302])
    t.match(await jobs.get('a').status(), { jobs: 0, failed: 0 })
  })
})

t.test('an action whose response is lost is applied once, and keeps its count', async (t) => {
  await withMembers(1, async (members) => {
    const { add, change, jobs } = await openScripted(members)
    await add('a', 'bad', 'bad')
    members.intercept.commit = async (real) => {
      members.intercept = {}
      await real()
      throw new Error('the connection was lost')
    }
    t.equal(await change('replay', 'a'), 2)
    await sleep(3_000)
    t.match(await jobs.get('a').status(), { failed: 2, failedInARow: 4 })
  })
})

t.test(
  'a failover changes no error and no age, and marks each count that is too low',
  async (t) => {
    for (const stop of ['kill', 'leave']) {
      await withMembers(3, async (members, world) => {
        const { all, add, counts, show, change } = await openScripted(members)
        const key = keyOn(all[2])
        const [id] = await add(key, 'fail', ...range(9).map(() => 'ok'))
        for (const other of ['x', 'y']) await add(keyOn(all[2], other), 'fail')
        await add(keyOn(all[2], 'z'), 'bad')
        for (const _ of range(2)) await change('retry', key, id).then(() => world.sleep(10_000))
        const startOf = () => {
          const problem = members.clusters[0]
            .status()
            .troubles.find((one) => one.code === 'TASKS_FAILING')
          return world.now - problem.sinceMs
        }
        const start = startOf()
        members.intercept.load = (real) => sleep(300).then(real)
        if (stop === 'kill') world.kill(2)
        else void members.clusters[2].leave()
        const seen = new Set()
        for (const endsAt = world.now + 12_000; world.now < endsAt; await world.sleep(50)) {
          const { waiting, failing, setAside, gaps } = await counts()
          seen.add(gaps.length > 0 ? 'marked' : `${waiting} ${failing} ${setAside}`)
        }
        t.same([...seen].toSorted(), ['9 3 1', 'marked'], stop)
        t.same((await counts()).gaps, [])
        t.match(await show(key), { current: { error: '503 for fail', attempts: 3 } })
        t.ok(Math.abs(startOf() - start) < 1_000, `the start has moved by ${startOf() - start} ms`)
      })
    }
  },
)

t.test('bad requests are rejected, and a damaged record is reported', async (t) => {
  await withMembers(1, async (members, world) => {
    const { run, show, change } = await openScripted(members)
    await members.open('carts', Account)
    await t.rejects(change('retry', 'a'), /expected the id of a job/)
    await t.rejects(change('clear', 'a', 'id'), /expected no job/)
    await t.rejects(change('purge', 'a'), /action: expected/)
    await t.rejects(change('clear', ''), { code: 'BAD_KEY' })
    await t.rejects(run('queues.change', { action: 'discard', key: 'a', id: 'x' }), /"id"/)
    await t.rejects(show('a', { limit: 0 }), /limit/)
    const onCarts = () => runOperation(members.clusters[0], 'carts', 'queues.keys', {})
    await t.rejects(world.node(0).run(onCarts), /"carts" is not a queue/)
    await members.put('jobs', 'a', 'rubbish')
    t.match(await show('a'), { isUnreadable: true, obstacles: [/cannot be read/] })
    await t.rejects(change('clear', 'a'), /cannot be read/)
  })
})
