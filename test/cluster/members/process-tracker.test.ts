import { EventEmitter } from 'node:events'
import t from 'tap'
import { ProcessTracker } from '../../../lib/cluster/members/process-tracker.js'
import type { Cluster, Member } from '../../../lib/index.js'
import { EventNotifier, systemRuntime } from '../../../lib/runtime/index.js'
import { simulate } from '../../../sim/index.js'
import { PASS } from '../../../sim/network/packet.js'
import { reject } from '../../../sim/network/rules.js'

/** Returns the `processEnded` events of a member as they are emitted. */
function endsSeenBy(cluster: Cluster): string[] {
  const ends: string[] = []
  cluster.on('processEnded', (id, instance, state) => ends.push(`${id} ${instance} ${state}`))
  return ends
}

const stateOf = (observer: Cluster, { id, instance }: Pick<Cluster, 'id' | 'instance'>) =>
  observer.processState(id, instance)

t.test(
  'the survivor of two members knows of an exit as soon as it detects the crash',
  async (t) => {
    await simulate({ nodes: 2, seed: 1 }, async (world) => {
      const [a, b] = await world.joinAll()
      const ends = endsSeenBy(a)
      t.match(b.instance, /^[0-9a-f]{16}$/)
      t.not(a.instance, b.instance)
      t.equal(a.member(b.id)?.instance, b.instance)
      t.same([stateOf(a, a), stateOf(a, b)], ['live', 'live'])
      const states: string[] = []
      a.on('member', ({ state }) => states.push(`${state} ${stateOf(a, b)}`))
      await world.sleep(1_000)
      world.kill(1)
      await world.until(() => a.members.length === 1, 1_000)
      t.same(states, ['suspect live', 'faulty exited'])
      a.forget(b.id)
      t.same(ends, [`${b.id} ${b.instance} exited`], 'the event is emitted once')
      t.equal(a.processState(b.id, 'another instance'), 'unknown')
      t.throws(() => a.processState(b.id, undefined as never), { code: 'BAD_OPTION' })
    })
  },
)

t.test('a process that no member has met can be forgotten once it is missed', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const [a, b] = await world.joinAll()
    const ends = endsSeenBy(a)
    const [gone, other] = ['gone', 'other'].map((id) => ({ id, instance: `${id}-1` }))
    t.equal(stateOf(a, other), 'unknown')
    t.throws(() => a.forget(gone.id), { code: 'UNKNOWN_MEMBER' })
    t.equal(stateOf(a, gone), 'unknown')
    await world.sleep(5_000)
    a.forget(gone.id)
    t.same(ends, ['gone gone-1 left'])
    t.same([stateOf(a, gone), stateOf(a, other)], ['left', 'unknown'])
    await world.until(() => stateOf(b, gone) === 'left', 10_000)
  })
})

t.test('a member that a newcomer has forgotten has left for the older members too', async (t) => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const [a, b] = [await world.join(0), await world.join(1)]
    await world.sleep(1_000)
    world.crash(1)
    await world.sleep(10_000)
    const newcomer = await world.join(2)
    t.same([newcomer.member(b.id), stateOf(newcomer, b)], [undefined, 'unknown'])
    newcomer.forget(b.id)
    await world.until(() => stateOf(a, b) === 'left', 10_000)
  })
})

for (const victim of [0, 1]) {
  t.test(`member ${victim} of two is known to have exited even just after a join`, async (t) => {
    await simulate({ nodes: 2, seed: 1 }, async (world) => {
      const first = await world.join(0)
      first.ring('jobs', { slots: 4 })
      await world.sleep(1_000)
      const both = [first, await world.join(1)]
      both[1].ring('jobs', { slots: 4 })
      await world.sleep(10)
      world.kill(victim)
      await world.until(() => both[1 - victim].members.length === 1, 20_000)
      t.equal(stateOf(both[1 - victim], both[victim]), 'exited')
    })
  })
}

for (const joinsAfterMs of [0, 10_000]) {
  t.test(
    `a member that takes over the address after ${joinsAfterMs} ms proves an exit`,
    async (t) => {
      await simulate({ nodes: 2, seed: 1 }, async (world) => {
        const [a, b] = await world.joinAll()
        await world.sleep(1_000)
        // The FIN arrives, but no connection is ever refused.
        const restore = world.cut([0], [1])
        world.kill(1)
        await world.sleep(joinsAfterMs)
        t.equal(stateOf(a, b), joinsAfterMs === 0 ? 'live' : 'unknown')
        restore()
        await world.join(1, { id: 'successor' })
        await world.until(() => stateOf(a, b) === 'exited', 10_000)
        t.equal(a.member(b.id)?.state, 'faulty')
      })
    },
  )
}

for (const hasSuccessor of [false, true]) {
  const proof = hasSuccessor ? 'another member at its address' : 'a refused connection'
  t.test(`${proof} proves the exit of a process that is already faulty`, async (t) => {
    await simulate({ nodes: 2, seed: 1 }, async (world) => {
      const [a, b] = await world.joinAll()
      await world.sleep(1_000)
      world.stall(1, 60_000)
      await world.sleep(30_000)
      t.same([a.member(b.id)?.state, stateOf(a, b)], ['faulty', 'unknown'])
      t.equal(a.disconnectedAt(b.instance), undefined)
      const killedAt = world.clockOf(0)
      world.kill(1)
      if (hasSuccessor) await world.join(1, { id: 'successor' })
      await world.sleep(1_000)
      t.equal(stateOf(a, b), 'exited')
      t.ok(Math.abs((a.disconnectedAt(b.instance) as number) - killedAt) < 10)
    })
  })
}

t.test('a member that takes over the address of a lost host proves no exit', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const [a, b] = await world.joinAll()
    await world.sleep(1_000)
    world.crash(1)
    world.start(1)
    await world.join(1, { id: 'successor' })
    await world.sleep(10_000)
    t.same([a.member(b.id)?.state, stateOf(a, b)], ['faulty', 'unknown'])
  })
})

for (const delayMs of [3, 40]) {
  t.test(`an update that arrives ${delayMs} ms after the FIN does not hide an exit`, async (t) => {
    await simulate({ nodes: 2, seed: 1 }, async (world) => {
      const [a, b] = await world.joinAll()
      await world.sleep(1_000)
      const { incarnation } = b.self
      b.setMeta(Buffer.from('v2'))
      await new Promise<void>((resolve) => {
        world.rule({
          judge: (packet) => {
            if (packet.source !== 1 || packet.stream) return PASS
            packet.delayUs += 1_000 * delayMs
            resolve()
            return PASS
          },
        })
      })
      world.kill(1)
      await world.until(() => a.members.length === 1, 20_000)
      t.same([a.member(b.id)?.incarnation, stateOf(a, b)], [incarnation + 1, 'exited'])
    })
  })
}

for (const nodes of [2, 4]) {
  t.test(`a rejecting firewall between ${nodes} members is never taken for an exit`, async (t) => {
    await simulate({ nodes, seed: 2 }, async (world) => {
      const all = await world.joinAll()
      const ends = all.map(endsSeenBy)
      await world.sleep(1_000)
      const [from, to] = [[0, 2].slice(0, nodes / 2), [1, 3].slice(0, nodes / 2)]
      world.rule(reject({ from, to, ways: 'both' }))
      await world.until(() => all.every(({ members }) => members.length === nodes / 2), 30_000)
      for (let round = 0; round < 3; round++) {
        t.same([stateOf(all[0], all[1]), stateOf(all[1], all[0])], ['unknown', 'unknown'])
        await world.sleep(1_000)
      }
      t.same(ends.flat(), [])
    })
  })
}

t.test('a lost host is unknown until an operator forgets the member', async (t) => {
  await simulate({ nodes: 4, seed: 3 }, async (world) => {
    const [a, b, c] = [await world.join(0), await world.join(1), await world.join(2)]
    await world.sleep(1_000)
    world.crash(2)
    await world.until(() => [a, b].every(({ members }) => members.length === 2), 20_000)
    const late = await world.join(3)
    t.same([stateOf(a, c), stateOf(late, c)], ['unknown', 'unknown'])
    await world.sleep(1_000)
    b.forget(c.id)
    await world.until(() => stateOf(a, c) === 'left' && stateOf(late, c) === 'left', 5_000)
    await b.leave()
    t.equal(stateOf(a, b), 'left', 'a graceful leave is reported as left')
  })
})

t.test('members that did not observe an exit learn of it from their peers', async (t) => {
  await simulate({ nodes: 12, seed: 4 }, async (world) => {
    const [dead, ...others] = await world.joinAll()
    await world.sleep(1_000)
    world.kill(0)
    await world.until(() => others.every(({ members }) => members.length === 11), 20_000)
    t.ok(others.some((one) => stateOf(one, dead) === 'unknown'))
    const know = () => others.map((one) => stateOf(one, dead)).every((state) => state === 'exited')
    await world.until(know, 5_000)
  })
})

t.test('a restart is reported even if the member was never suspected', async (t) => {
  await simulate({ nodes: 3, seed: 5 }, async (world) => {
    const [a, old] = [await world.join(0), await world.join(1)]
    const restarts: (string | undefined)[][] = []
    a.on('restarted', (member, previous) => restarts.push([previous.instance, member.instance]))
    await world.sleep(2_000)
    // The host sends no FIN, so the connection that watched the old process stays open.
    world.crash(1)
    world.start(1)
    const next = await world.join(1)
    await world.until(() => restarts.length > 0, 1_000)
    t.same(restarts, [[old.instance, next.instance]])
    t.same(
      [stateOf(a, old), stateOf(next, old), stateOf(a, next)],
      ['restarted', 'restarted', 'live'],
    )
    const late = await world.join(2)
    await world.until(() => stateOf(late, old) === 'restarted', 1_000)
    await late.leave()
    world.kill(1)
    await world.until(() => a.members.length === 1, 1_000)
    t.equal(stateOf(a, next), 'exited', 'the new process is watched')
  })
})

t.test('a member that was forgotten by mistake is live again when it returns', async (t) => {
  await simulate({ nodes: 2, seed: 6 }, async (world) => {
    const [a, b] = await world.joinAll()
    for (const expected of ['left', 'unknown']) {
      const heal = world.partition([[0], [1]])
      await world.until(() => a.members.length === 1, 20_000)
      if (expected === 'left') a.forget(b.id)
      t.equal(stateOf(a, b), expected)
      heal()
      await world.until(() => stateOf(a, b) === 'live', 60_000)
    }
  })
})

/** Creates a tracker on the member `a`, whose only peer `b` responds with `peer.response`. */
function setUp() {
  const members = new Map<string, Member>()
  const peer = { response: '[]', requests: [] as unknown[][] }
  const counters = { messagesMalformed: 0 }
  let respond!: (body: Uint8Array) => Uint8Array
  let fire = (): void => {}
  const tracker = new ProcessTracker({
    id: 'a',
    instance: 'a1',
    runtime: { ...systemRuntime, after: (_ms, callback) => ((fire = callback), () => {}) },
    roster: {
      get: (id) => members.get(id),
      all: () => [],
      live: () => [],
      sample: () => ['b', 'old'],
    },
    messenger: {
      counters,
      handlers: { addInternal: (_topic: string, handler: typeof respond) => (respond = handler) },
      callInternal: async (_to: string, _topic: string, body: Uint8Array) => {
        peer.requests.push(JSON.parse(String(body)))
        if (peer.response === '') throw new Error('unreachable')
        return Buffer.from(peer.response)
      },
    } as never,
    notifier: new EventNotifier(new EventEmitter(), console),
  })
  const put = (id: string, instance: string | undefined, state: string, incarnation: number) => {
    const before = members.get(id)
    members.set(id, { id, instance, state, incarnation } as Member)
    return tracker.changed(members.get(id) as Member, before)
  }
  put('b', 'b1', 'alive', 1)
  put('old', undefined, 'alive', 1)
  /** Lets the tracker ask about the process `c1`, and returns its state after the response. */
  const learn = async (response: string): Promise<string> => {
    peer.response = response
    tracker.stateOf('c', 'c1')
    fire()
    await new Promise(setImmediate)
    return tracker.stateOf('c', 'c1')
  }
  const ask = (body: string): string => String(respond(Buffer.from(body)))
  return { tracker, put, learn, ask, peer, counters }
}

t.test('evidence of an exit is void once the member has a higher incarnation', async (t) => {
  const { tracker, put, learn } = setUp()
  tracker.sawExit('c', 1)
  put('c', 'c1', 'suspect', 1)
  put('c', 'c1', 'faulty', 2)
  t.equal(tracker.stateOf('c', 'c1'), 'unknown', "this member's own evidence is void")
  t.equal(await learn('[["exited",1]]'), 'unknown', 'the evidence of a peer is void')
  t.equal(await learn('[["exited",2]]'), 'exited')
  put('c', 'c1', 'faulty', 3)
  t.equal(tracker.stateOf('c', 'c1'), 'unknown', 'evidence that was accepted earlier is void')
})

t.test('malformed messages about processes are counted and change nothing', async (t) => {
  const { learn, ask, counters, peer } = setUp()
  for (const response of ['{', '{}', '[["dead",1]]', '[["left"]]', '[7]', '', '[null]']) {
    t.equal(await learn(response), 'unknown', response)
  }
  t.equal(peer.requests.length, 7, 'a member without an instance id is not asked')
  t.equal(counters.messagesMalformed, 5)
  const tooMany = JSON.stringify(Array.from({ length: 257 }, () => ['b', 'b0']))
  t.same(['[["a"]]', '[1]', tooMany].map(ask), ['[]', '[]', '[]'])
  t.equal(counters.messagesMalformed, 8)
})

t.test('the tracker remembers and asks about a bounded number of processes', async (t) => {
  const { tracker, put, learn, peer } = setUp()
  for (let run = 0; run <= 4_097; run++) put('d', `d${run}`, 'alive', run)
  t.same([tracker.stateOf('d', 'd0'), tracker.stateOf('d', 'd1')], ['unknown', 'restarted'])
  for (let run = 0; run < 300; run++) tracker.stateOf('e', `e${run}`)
  await learn('[]')
  t.equal(peer.requests[0].length, 256)
})
