import t from 'tap'
import {
  Entity,
  type EntityOptions,
  EntityTask,
  entities,
  memoryStore,
  outsideTurn,
} from '../../../lib/entities/index.js'
import { type Members, errorOf, sleep, withMembers } from '../members.js'

/** Records the turns of one type. */
class Probe {
  started: string[] = []
  running = 0
  most = 0
  async work(label: string, ms: number) {
    this.started.push(label)
    this.most = Math.max(this.most, ++this.running)
    await sleep(ms)
    this.running--
  }
}

class Desk extends Entity<any> {
  state = 0
  job = new EntityTask(
    this,
    'job',
    ({ self }: any) => self.work('self', 1),
    function (this: any) {
      this.env.probe.started.push('callback')
    },
  )
  async work(label: string, ms: number) {
    await this.env.probe.work(label, ms)
    return ++this.state
  }
  async ask(type: string, key: string, method: string, ...args: unknown[]) {
    await sleep(20)
    return this.env[type].get(key)[method](...args)
  }
  askOutside(key: string) {
    return outsideTurn(() => this.env.desks.get(key).work('outside', 1))
  }
  startBackground(key: string) {
    this.setAlarm(Date.now() + 2_000)
    this.env.later = key
  }
  alarm() {
    this.env.probe.started.push('alarm')
    this.send<Desk>(this.env.desks, this.env.later).work('message', 1)
    this.job.start()
  }
}

async function open(members: Members, options: EntityOptions, names = ['desks']) {
  const probe = new Probe()
  const envs = members.clusters.map((): any => ({ probe }))
  for (const [index, env] of envs.entries()) {
    for (const name of names) env[name] = members.openOn(index, name, Desk, { env, ...options })
  }
  await Promise.all(envs.flatMap((env) => names.map((name) => env[name].ring.settled())))
  return { probe, envs, desks: envs[0].desks }
}

const range = (length: number) => Array.from({ length }, (_, index) => index)
const reportOf = (members: Members, index = 0) => members.clusters[index].status().adapters![0]
const overloadOf = (members: Members, index = 0) => {
  return members.clusters[index].status().troubles.find(({ code }) => code === 'OVERLOADED')
}

t.test('the options reject invalid values', async (t) => {
  await withMembers(1, async ({ clusters }) => {
    for (const name of ['maxTurns', 'maxWaitMs']) {
      for (const value of [0, 1.5, '8', Infinity]) {
        t.throws(
          () => entities(clusters[0], 'desks', Desk, { store: memoryStore(), [name]: value }),
          {
            code: 'BAD_OPTION',
            message: new RegExp(name),
          },
        )
      }
    }
  })
})

t.test(
  'maxTurns limits the running turns, which start in the order of their arrival',
  async (t) => {
    await withMembers(1, async (members) => {
      const { probe, desks } = await open(members, { maxTurns: 2 })
      const keys = [...'abcdaefbgh']
      await Promise.all(keys.map((key, at) => desks.get(key).work(`${at}`, 100)))
      t.equal(probe.most, 2)
      t.same(probe.started, range(10).map(String))
    })
  },
)

t.test('without maxTurns, entities that wait hold up no other key', async (t) => {
  await withMembers(1, async (members, world) => {
    const { probe, desks } = await open(members, {})
    const waiting = range(2_000).map((key) => desks.get(`${key}`).work('', 20_000))
    await world.sleep(19_000)
    t.equal(probe.running, 2_000)
    t.equal(overloadOf(members), undefined, 'work that takes long is not an overload')
    await Promise.all(waiting)
  })
})

t.test('nested calls across types and members do not deadlock under maxTurns', async (t) => {
  await withMembers(2, async (members, world) => {
    const { envs } = await open(members, { maxTurns: 1 }, ['desks', 'tills'])
    const startedAt = world.now
    // Each target also has an outermost call, which is ahead of the nested call in its lane.
    const calls = range(40).flatMap((n) => {
      const [first, second] = n % 2 === 0 ? ['desks', 'tills'] : ['tills', 'desks']
      const outer = envs[0][first].get(`outer${n}`)
      return [outer.ask(second, `middle${n}`, 'ask', first, `inner${n}`, 'work', '', 10)]
    })
    for (const n of range(40))
      calls.push(envs[0][n % 2 ? 'tills' : 'desks'].get(`inner${n}`).work('', 10))
    await Promise.all(calls)
    t.ok(world.now - startedAt < 5_000, 'no call has waited for a timeout')
  })
})

t.test('maxTurns also limits a type that receives only nested calls', async (t) => {
  await withMembers(1, async (members) => {
    const { probe, envs } = await open(members, { maxTurns: 3 })
    const fronts = members.openOn(0, 'fronts', Desk, { env: envs[0] })
    await Promise.all(range(30).map((n) => fronts.get(`${n}`).ask('desks', `${n}`, 'work', '', 50)))
    t.equal(probe.most, 3)
  })
})

for (const [name, keyOf, maxTurns] of [
  ['many keys', String, 1],
  ['the same key', () => 'hot', undefined],
] as const) {
  t.test(`background work keeps a share beside a backlog of calls to ${name}`, async (t) => {
    await withMembers(1, async (members, world) => {
      const { probe, desks } = await open(members, { maxTurns })
      await desks.get('other').startBackground('hot')
      const calls = range(1_300).map((n) => desks.get(keyOf(n)).work('call', 20))
      await world.sleep(3_000)
      t.same(probe.started.filter((label) => label !== 'call').toSorted(), [
        'alarm',
        'callback',
        'message',
        'self',
      ])
      await t.resolves(Promise.all(calls), 'the burst of 26 s completes within timeoutMs')
    })
  })
}

for (const setter of ['caller', 'owner']) {
  t.test(
    `maxWaitMs on the ${setter} fails a call that has not started, and only such a call`,
    async (t) => {
      await withMembers(2, async (members, world) => {
        const probe = new Probe()
        const limitOn = (who: string) => (who === setter ? { maxWaitMs: 1_000 } : {})
        members.openOn(1, 'desks', Desk, { env: { probe }, maxTurns: 2, ...limitOn('owner') })
        const desks = members.openOn(0, 'desks', Desk, { host: false, ...limitOn('caller') })
        await world.sleep(5_000)
        const slow = ['a', 'b'].map((key) => desks.get(key).work('slow', 5_000))
        await world.sleep(100)
        const startedAt = world.now
        const [sameKey, otherKey] = await Promise.all(
          ['a', 'c'].map((key) => errorOf(desks.get(key).work('late', 1))),
        )
        const elapsedMs = world.now - startedAt
        t.ok(elapsedMs >= 990 && elapsedMs < 1_100, `the calls fail after ${elapsedMs} ms`)
        t.match(sameKey, {
          code: 'BUSY',
          message:
            /did not start within 1000 ms \(maxWaitMs\), and has not taken effect: .*earlier calls/,
        })
        t.match(otherKey, { code: 'BUSY', message: /maxTurns/, hadNoEffect: true })
        t.same(await Promise.all(slow), [1, 1])
        await world.sleep(1_000)
        t.same(probe.started, ['slow', 'slow'])
        const { counters, histograms } = reportOf(members, 1)
        t.ok(counters!.callsRefused >= 2)
        t.same(
          [histograms!.callMs.count, histograms!.waitMs.count],
          [2, 2],
          'refusals are not calls',
        )
        t.equal(reportOf(members, 0).counters!.callsFailed, 2)
      })
    },
  )
}

t.test('maxWaitMs fails a call whose entity is slow to load', async (t) => {
  await withMembers(1, async (members) => {
    const { probe, desks } = await open(members, { maxWaitMs: 200 })
    members.intercept.load = (real) => sleep(1_000).then(real)
    await t.rejects(desks.get('a').work('', 1), { code: 'BUSY', message: /the store/ })
    await sleep(2_000)
    t.same(probe.started, [])
  })
})

t.test(
  'maxWaitMs fails a call that finds no host, unless the cluster is still forming',
  async (t) => {
    await withMembers(2, async (members, world) => {
      const desks = members.openOn(0, 'desks', Desk, { host: false, maxWaitMs: 20 })
      const first = desks.get('a').work('', 1)
      await world.sleep(1_000)
      members.openOn(1, 'desks', Desk, { env: { probe: new Probe() } })
      t.equal(await first, 1)
      await members.clusters[1].leave()
      await t.rejects(desks.get('a').work('', 1), { code: 'BUSY', message: /no member hosts/ })
    })
  },
)

t.test('maxWaitMs fails no nested call and no message', async (t) => {
  await withMembers(1, async (members, world) => {
    const { probe, desks } = await open(members, { maxWaitMs: 100 })
    await desks.get('sender').startBackground('busy')
    const slow = desks.get('busy').work('slow', 4_000)
    const nested = desks.get('outer').ask('desks', 'busy', 'work', 'nested', 1)
    await Promise.all([slow, nested, world.sleep(5_000)])
    t.ok(probe.started.includes('message'))
  })
})

t.test('maxWaitMs fails no call in doubt, whose method has started', async (t) => {
  await withMembers(1, async (members, world) => {
    const { probe, desks } = await open(members, { maxWaitMs: 100 })
    await desks.get('doubtful').work('earlier', 1)
    // The commit succeeds, but its response is lost after the limit has passed.
    members.intercept.commit = async (real) => {
      members.intercept = { load: (load) => sleep(1_000).then(load) }
      await real()
      await sleep(500)
      throw new Error('the connection broke')
    }
    const startedAt = world.now
    t.equal(await desks.get('doubtful').work('in doubt', 1), 2)
    t.ok(world.now - startedAt >= 1_500, 'the retry has waited for the load')
    t.same(probe.started, ['earlier', 'in doubt'])
  })
})

t.test(
  'a method that has run does not pass the BUSY of another call on to its caller',
  async (t) => {
    await withMembers(1, async (members) => {
      const { desks } = await open(members, { maxWaitMs: 100 })
      const slow = desks.get('busy').work('slow', 1_000)
      const error = await errorOf(desks.get('a').askOutside('busy'))
      t.match(error, { code: 'HANDLER_FAILED', cause: { code: 'BUSY' } })
      t.same([error.hadNoEffect, error.cause.hadNoEffect], [undefined, undefined])
      await slow
    })
  },
)

t.test(
  'a call that times out is safe to retry only if no attempt has reached an owner',
  async (t) => {
    await withMembers(2, async (members) => {
      const options = { env: { probe: new Probe() }, timeoutMs: 3_000 }
      const desks = members.openOn(0, 'desks', Desk, { ...options, host: false })
      t.match(await errorOf(desks.get('a').work('', 1)), { code: 'DEADLINE', hadNoEffect: true })
      members.openOn(1, 'desks', Desk, options)
      await desks.get('a').work('', 1)
      const error = await errorOf(desks.get('a').work('', 5_000))
      t.same([error.code, 'hadNoEffect' in error], ['DEADLINE', false])
    })
  },
)

t.test('a waiting call moves with its entity instead of delaying the handoff', async (t) => {
  await withMembers(2, async (members, world) => {
    const options = { env: { probe: new Probe() }, maxTurns: 1 }
    const desks = members.openOn(0, 'desks', Desk, options)
    await desks.ring.settled()
    const calls = range(200).map((key) => desks.get(`${key}`).work('', 100))
    await world.sleep(500)
    const joinedAt = world.now
    const { ring } = members.openOn(1, 'desks', Desk, options)
    await world.until(() => ring.owned.length >= 6, 30_000)
    t.ok(world.now - joinedAt < 3_000, `the slots moved after ${world.now - joinedAt} ms`)
    t.same(await Promise.all(calls), Array(200).fill(1))
    t.same(members.faults, [])
  })
})

t.test('the status of every member names a hot key until its backlog has gone', async (t) => {
  await withMembers(2, async (members, world) => {
    const { desks } = await open(members, {})
    const calls = range(800).map(() => desks.get('ann').work('', 20))
    await world.sleep(15_000)
    for (const index of [0, 1]) {
      t.match(overloadOf(members, index), {
        message: /^entity type "desks" is overloaded, .* same key; the busiest key is "ann"$/,
        help: /split the entity.*maxWaitMs/,
        urgent: false,
        alert: 'GyreOverloaded',
      })
      t.ok(members.clusters[index].readiness().ready)
    }
    await Promise.all(calls)
    await world.sleep(15_000)
    t.same([overloadOf(members, 0), overloadOf(members, 1)], [undefined, undefined])
  })
})

t.test('the status names maxTurns if the methods queue for a pool', async (t) => {
  await withMembers(1, async (members, world) => {
    let pool = Promise.resolve()
    const probe = { work: () => (pool = pool.then(() => sleep(200))) }
    const desks = members.openOn(0, 'desks', Desk, { env: { probe } })
    await desks.ring.settled()
    for (let n = 0; n < 350; n++) {
      void errorOf(desks.get(`${n}`).work('', 0))
      await world.sleep(100)
    }
    t.match(overloadOf(members), { message: /such as a connection pool$/, help: /^set maxTurns/ })
  })
})

t.test('the status names maxActive if calls wait for a place', async (t) => {
  await withMembers(1, async (members, world) => {
    const { desks } = await open(members, { maxActive: 2 })
    const calls = range(200).map((key) => desks.get(`${key}`).work('', 250))
    await world.sleep(15_000)
    t.match(overloadOf(members), { message: /maxActive/ })
    await t.resolves(Promise.all(calls), 'the burst of 25 s completes, although its calls back off')
  })
})
