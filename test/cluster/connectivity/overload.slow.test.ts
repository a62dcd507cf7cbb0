import { GyreError } from '../../../lib/base/error.js'
import { TrafficBudget } from '../../../lib/cluster/connectivity/traffic-budget.js'
import { simulate } from '../../../sim/index.js'
import { blockTcp } from '../../../sim/network/rules.js'
import type { Fault } from '../../../sim/plans/plan.js'
import { World } from '../../../sim/world/world.js'
import { componentsOf } from '../../support/components.js'
import { HandStream } from '../../support/hand-stream.js'
import { isFullSize } from '../../support/soak.js'
import t from 'tap'
import { bridge } from '../../support/bridge.js'

function cpu(nodes: number[], share: number, atMs: number, forMs: number): Fault {
  return { kind: 'cpu', nodes, atMs, forMs, with: { share } }
}

t.test('an overloaded cluster recovers within ten seconds after the cause has gone', async (t) => {
  const nodes = 32
  const callers = Array.from({ length: nodes - 1 }, (_, i) => i + 1)
  // Every member gets 5 % of a CPU core, and node-0 gets almost no CPU time for three seconds.
  const faults = [
    cpu(callers, 0.05, 8_000, 50_000),
    cpu([0], 0.003, 10_000, 3_000),
    cpu([0], 0.05, 13_001, 45_000),
  ]
  for (let seed = 1; seed <= (isFullSize ? 40 : 3); seed++) {
    await simulate({ seed, nodes, faults, checks: false }, async (world) => {
      const [target, ...others] = await world.joinAll()
      target.handle('echo', ({ body }) => body)
      await world.sleep(10_000 - world.now)
      for (const one of others) componentsOf(one).messenger.disconnect(target.id, false)
      const answered: number[] = []
      for (let second = 0; second < 16; second++) {
        const requests = others.map((one) =>
          one.request(target.id, 'echo', Buffer.of(), { timeoutMs: 990 }),
        )
        const [results] = await Promise.all([Promise.allSettled(requests), world.sleep(1_000)])
        answered.push(results.filter(({ status }) => status === 'fulfilled').length)
      }
      t.ok(answered[2] < others.length / 2, 'the member was overloaded')
      t.same(answered.slice(-3), [31, 31, 31], `seed ${seed}: ${answered.join()}`)
      t.ok(others.every(({ members }) => members.length === nodes))
    })
  }
})

t.test('a member that was slow to accept a channel gets time for its first reply', async (t) => {
  await simulate({ nodes: 3, checks: false }, async (world) => {
    const [caller, target] = await world.joinAll()
    target.handle('echo', ({ body }) => body)
    await world.sleep(10_000)
    const { messenger } = componentsOf(caller)
    messenger.disconnect(target.id, false)
    const connect = messenger.dialer.connect.bind(messenger.dialer)
    let connections = 0
    messenger.dialer.connect = (id, greet) => (connections++, connect(id, greet))
    const requestDuringStall = async (code: string): Promise<void> => {
      world.stall(1, 600)
      await t.rejects(caller.request(target.id, 'echo', Buffer.of(), { timeoutMs: 100 }), { code })
    }
    await requestDuringStall('UNREACHABLE')
    await world.sleep(600)
    await requestDuringStall('DEADLINE')
    await caller.request(target.id, 'echo', Buffer.of())
    t.equal(connections, 1, 'the new channel is kept')
    await requestDuringStall('DEADLINE')
    await caller.request(target.id, 'echo', Buffer.of())
    t.equal(connections, 2, 'after its first reply, a silent channel is replaced')
  })
})

t.test(
  'a member that accepts a connection but responds late gets no fallback traffic',
  async (t) => {
    await simulate({ nodes: 8, checks: false }, async (world) => {
      const clusters = await world.joinAll()
      clusters[7].handle('echo', ({ body }) => body)
      await world.sleep(10_000)
      const { messenger } = componentsOf(clusters[6])
      messenger.disconnect('node-7', false)
      const responses = t.capture(messenger.dialer.budget, 'recordResponse', () => {})
      world.stall(7, 1_500)
      await clusters[6].request('node-7', 'echo', Buffer.of())
      await world.sleep(1_000)
      t.equal(messenger.dialer.detours, 0)
      t.same(responses()[0].args, ['node-7', true], 'the first response is recorded as late')
    })
  },
)

t.test(
  'an exhausted traffic budget suppresses or delays dial-backs, checks and relaying',
  async (t) => {
    await simulate({ nodes: 3, checks: false }, async (world) => {
      const [a, b] = await world.joinAll()
      b.handle('echo', ({ body }) => body)
      await world.sleep(10_000)
      const { messenger, reachability, relayServer } = componentsOf(a)
      const { dialer: paths } = messenger
      const exhaust = (kind: Parameters<TrafficBudget['take']>[0], id: string): void => {
        while (paths.budget.take(kind, id));
      }
      paths.budget.recordResponse(b.id, true)

      exhaust('serve', b.id)
      const before = a.stats.datagramsSent
      await relayServer.answerReverse(b.id, { number: 1 })
      const dialBack = {
        label: (paths as never as { deps: { label: number } }).deps.label,
        from: Buffer.from(b.id),
        number: 1,
      }
      await relayServer.serve(new HandStream(), { dialBack })
      t.equal(a.stats.datagramsSent, before, 'a member does not dial back')

      exhaust('check', b.id)
      t.equal((await paths.checkLinks([b.id])).opens, undefined, 'a check is inconclusive')

      paths.budget.recordResponse(a.id, true)
      exhaust('check', a.id)
      const { questions } = reachability
      reachability.clockWasSet()
      reachability.doubt()
      await world.sleep(3_000)
      t.equal(reachability.questions, questions, 'a slow member postpones its own check')

      messenger.disconnect(b.id, false)
      exhaust('connect', b.id)
      const startedAt = world.now
      await a.request(b.id, 'echo', Buffer.of(), { timeoutMs: 10_000 })
      t.ok(world.now - startedAt >= 250, 'a connection waits, and then opens')

      bridge(world, [[0], [1]])
      messenger.disconnect(b.id, false)
      paths.budget.recordResponse(a.id, false)
      paths.budget.recordResponse(b.id, true)
      await world.sleep(4_000)
      messenger.disconnect(b.id, false)
      exhaust('relay', b.id)
      await t.rejects(
        a.request(b.id, 'echo', Buffer.of(), { timeoutMs: 2_000 }),
        { code: 'UNREACHABLE' },
        'no relay is tried',
      )
    })
  },
)

t.test('a slow member that cannot be reached is tried via two relays only', async (t) => {
  await simulate({ nodes: 8, checks: false }, async (world) => {
    const [caller, target, ...relays] = await world.joinAll()
    await world.sleep(10_000)
    world.rule(blockTcp({ from: [1], ways: 'both' }, 'lost'))
    const { messenger } = componentsOf(caller)
    let relayed = 0
    for (const relay of relays) {
      const { relayServer } = componentsOf(relay)
      const serve = relayServer.serve.bind(relayServer)
      relayServer.serve = (stream, first) => {
        if ('relayOpen' in first && String(Buffer.from(first.relayOpen.from)) === caller.id)
          relayed++
        return serve(stream, first)
      }
    }
    messenger.disconnect(target.id, false)
    messenger.dialer.budget.recordResponse(target.id, true)
    await t.rejects(caller.request(target.id, 'echo', Buffer.of(), { timeoutMs: 4_000 }))
    t.equal(relayed, 2)
  })
})

t.test('the relay that worked last is used again without drawing on the budget', async (t) => {
  await simulate({ nodes: 3, checks: false }, async (world) => {
    const [caller, target] = await world.joinAll()
    target.handle('echo', ({ body }) => body)
    await world.sleep(10_000)
    bridge(world, [[0], [1]])
    const { messenger } = componentsOf(caller)
    const reconnect = async (): Promise<number> => {
      const startedAt = world.now
      messenger.disconnect(target.id, false)
      await caller.request(target.id, 'echo', Buffer.of())
      return world.now - startedAt
    }
    t.ok((await reconnect()) >= 300)
    while (messenger.dialer.budget.take('relay', target.id));
    t.ok((await reconnect()) < 50)
  })
})

t.test('fallback attempts stop when the target is declared faulty', async (t) => {
  await simulate({ nodes: 3, checks: false }, async (world) => {
    const [caller, target] = await world.joinAll()
    await world.sleep(10_000)
    const { dialer: paths } = componentsOf(caller).messenger
    // Make the connection handshake fail, but only after the target has been declared faulty.
    const connecting = paths.connect(target.id, async () => {
      world.kill(1)
      await world.sleep(4_000)
      throw new Error('no response')
    })
    await t.rejects(connecting, { code: 'UNREACHABLE' })
    await t.rejects(
      paths.connect(target.id, async () => {}),
      { code: 'UNKNOWN_MEMBER' },
    )
  })
})

t.test('no fallback is tried if the target itself rejects the connection', async (t) => {
  await simulate({ nodes: 3, checks: false }, async (world) => {
    const [caller, target] = await world.joinAll()
    await world.sleep(10_000)
    let greetings = 0
    const connecting = componentsOf(caller).messenger.dialer.connect(target.id, async () => {
      greetings++
      throw new GyreError('UNREACHABLE', 'rejects the caller')
    })
    await t.rejects(connecting, { message: /rejects the caller/ })
    await world.sleep(5_000)
    t.equal(greetings, 1)
  })
})

t.test('a member that is repeatedly slow rarely toggles its degraded flag', async (t) => {
  const world = new World({ nodes: 4 })
  world.run(2_000)
  const { table, self } = world.engine(1)
  let changes = 0
  let wasDegraded = false
  for (let step = 0; step < 2_400; step++) {
    // Every thirty seconds, the member gets almost no CPU time for four seconds.
    if (step % 300 < 40 && step % 5 === 0) world.stall(1, 450)
    world.run(100)
    changes += Number(table.degraded(self) !== wasDegraded)
    wasDegraded = table.degraded(self)
  }
  t.ok(changes > 0 && changes <= 7, `${changes} changes`)
  world.run(150_000)
  t.notOk(table.degraded(self), 'the degraded flag is cleared after the member has recovered')
})

t.test(
  'a simulated CPU limit charges an engine for what it sends, until the limit is removed',
  async (t) => {
    const world = new World({ nodes: 4 })
    world.run(2_000)
    world.limitCpu(1, 0.0005)
    world.run(5_000)
    t.ok(world.engine(1).health > 0, 'the engine notices that it is slow')
    const { machine } = world.process(1)
    const busyUntil = Math.max(world.time, machine?.frozenUntil ?? 0)
    world.post(1, 0, Uint8Array.of(0), 1)
    t.equal(machine?.frozenUntil, busyUntil + 200_000)
    world.limitCpu(1, Infinity)
    world.run(120_000)
    t.same([world.engine(1).health, world.engine(0).liveCount], [0, 4])
  },
)

t.test(
  'a traffic budget limits attempts per member and in total, and refills over time',
  async (t) => {
    let now = 0
    const degraded = new Set(['slow'])
    const roster = { get: (id: string) => ({ degraded: degraded.has(id) }) as never }
    const budget = new TrafficBudget({ id: 'self', runtime: { now: () => now }, roster })
    const burst = (idOf: (attempt: number) => string): number => {
      let count = 0
      while (budget.take('relay', idOf(count))) count++
      return count
    }
    t.equal(
      burst(() => 'healthy'),
      64,
    )
    t.equal(
      burst(() => 'slow'),
      4,
      'a slow member gets a smaller budget',
    )
    now += 4_000
    t.same([burst(() => 'healthy'), burst(() => 'slow')], [16, 1], 'the budget refills over time')
    now += 60_000
    for (let i = 0; i < 100; i++) await budget.spend('relay', 'healthy', async () => {})
    t.equal(
      burst(() => 'healthy'),
      64,
      'successful attempts are refunded',
    )
    await budget.spend('relay', 'slow', async () => {})
    t.equal(
      burst(() => 'slow'),
      3,
      'attempts with a slow member are not refunded',
    )
    now += 60_000
    t.equal(burst(String), 512, 'the total for all members is limited')
    now += 60_000
    degraded.add('self')
    t.equal(burst(String), 32, 'the total is lower while this member is slow')
  },
)

t.test('a member that backs off postpones a reachability check for at most 30 s', async (t) => {
  await simulate({ nodes: 3, checks: false }, async (world) => {
    const [a] = await world.joinAll()
    await world.sleep(10_000)
    const { driver, reachability } = componentsOf(a)
    Object.defineProperty(driver.node, 'backoffMs', { value: 100 })
    const before = reachability.questions
    reachability.doubt()
    await world.sleep(29_000)
    t.equal(reachability.questions, before)
    await world.sleep(3_000)
    t.equal(reachability.questions, before + 1)
  })
})
