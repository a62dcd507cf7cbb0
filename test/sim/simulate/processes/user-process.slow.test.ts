import { AsyncLocalStorage } from 'node:async_hooks'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { connect } from 'node:net'
import {
  scheduler,
  setImmediate as soon,
  setInterval as beats,
  setTimeout as pause,
} from 'node:timers/promises'
import { promisify } from 'node:util'
import t from 'tap'
import { FAULTS } from '../../../../sim/scenarios/faults.js'
import {
  simulate,
  simulation,
  type SimulatedNode,
  type SimulateOptions,
} from '../../../../sim/index.js'
import { injectBug } from '../../../self-tests/plants/index.js'
import { virtualGlobals } from '../../../../sim/simulate/replacements/virtual-globals.js'

// Tests the environment of a simulated process: its clock, timers, HTTP requests and disk.

const only: SimulateOptions = { nodes: 1 }

t.test('globals use virtual time inside a simulation, and are restored afterwards', async (t) => {
  const real = { setTimeout, Date, now: performance.now, random: Math.random, fetch }
  const told = await simulate({ nodes: 2, seed: 3 }, async (world) => {
    const began = Date.now()
    await new Promise((resolve) => setTimeout(resolve, 60_000))
    await promisify(setTimeout)(1_000)
    t.equal(await pause(1_000, 'value'), 'value')
    t.equal(Date.now() - began, 62_000)
    t.equal(new Date().getTime(), Date.now())
    t.equal(new Date(5).getTime(), 5)
    t.ok(new Date() instanceof Date && typeof Date() === 'string')
    t.ok(performance.now() >= 62_000 && performance.now() < 63_000)
    return [Math.random(), randomUUID(), crypto.randomUUID(), world.now]
  })
  t.match(told[1], /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/)
  const again = await simulate({ nodes: 2, seed: 3 }, async (world) => {
    await world.sleep(62_000)
    return [Math.random(), randomUUID(), crypto.randomUUID(), world.now]
  })
  t.same(again, told, 'the same seed gives the same random numbers')
  t.same({ setTimeout, Date, now: performance.now, random: Math.random, fetch }, real)
})

t.test('a scheduled action sees virtual time and the random numbers of the seed', async (t) => {
  const run = () => {
    return simulate(only, async (world) => {
      const seen: number[] = []
      world.at(1_000, () => seen.push(Math.random(), Date.now() - world.node(0).now()))
      await world.sleep(2_000)
      return seen
    })
  }
  const [random] = await run()
  t.same(await run(), [random, 0])
})

t.test('code outside the simulation keeps the real globals while it runs', async (t) => {
  const putBack = virtualGlobals()
  const inner = virtualGlobals()
  const began = performance.now()
  const beats: number[] = []
  const beat = setInterval(() => void beats.push(1), 5)
  await new Promise<void>((resolve) => void setTimeout(resolve, 20))
  clearInterval(beat)
  await pause(5)
  t.ok(beats.length > 0 && performance.now() - began > 20)
  t.ok(Math.abs(Date.now() - new Date().getTime()) < 1_000 && Math.random() < 1)
  t.not(randomUUID(), crypto.randomUUID())
  t.equal(AbortSignal.timeout(1_000).aborted, false)
  const soon = setImmediate(() => t.fail('a cleared timer has fired'))
  clearImmediate(soon)
  await t.rejects(fetch('http://127.0.0.1:1/'), { message: /fetch failed/ })
  await once(connect(1, '127.0.0.1'), 'error')
  inner()
  inner()
  putBack()
})

t.test('timers can be cleared, refreshed and repeated', async (t) => {
  await simulate(only, async (world) => {
    const fired: string[] = []
    const note = (name: string) => () => void fired.push(`${name} ${world.now}`)
    clearTimeout(setTimeout(note('cleared'), 10))
    const late = setTimeout(note('refreshed'), 100).unref().ref()
    t.ok(late.hasRef())
    const beat = setInterval(note('beat'), 40)
    setImmediate(note('soon'))
    await world.sleep(50)
    late.refresh()
    await world.sleep(50)
    clearInterval(beat)
    await world.sleep(100)
    t.same(fired, ['soon 0', 'beat 40', 'beat 80', 'refreshed 150'])
    const timer = setTimeout(note('disposed'), 1) as unknown as Record<symbol, () => void>
    timer[Symbol.dispose]()
    await t.rejects(pause(9_000, 0, { signal: AbortSignal.timeout(500) }), {
      code: 'ABORT_ERR',
      cause: { name: 'TimeoutError' },
    })
    t.equal(world.now, 700)
    await t.rejects(pause(1, 0, { signal: AbortSignal.abort(new Error('mine')) }), {
      name: 'AbortError',
      cause: { message: 'mine' },
    })
    t.equal(await pause(1, 'done', { signal: new AbortController().signal }), 'done')
  })
})

t.test('a socket connects to the simulated network', async (t) => {
  await simulate(only, async (world) => {
    const failure = (host: string) => new Promise((done) => connect(80, host).on('error', done))
    t.match(await failure('node-0'), { code: 'ECONNREFUSED' })
    t.match(await world.node(0).run(() => failure('elsewhere.test')), { code: 'ENOTFOUND' })
  })
})

t.test('a crashed process runs no more code, and a paused process resumes later', async (t) => {
  const lines: string[] = []
  const program = async (node: SimulatedNode): Promise<void> => {
    for (let i = 0; ; i++) {
      lines.push(`${node.id} ${i}`)
      await (i % 2 === 0 ? node.sleep(100) : new Promise((resolve) => setTimeout(resolve, 100)))
    }
  }
  await simulate({ nodes: 2, program }, async (world) => {
    await world.sleep(250)
    world.crash(1)
    world.stall(0, 1_000)
    t.notOk(world.node(1).up)
    await world.sleep(900)
    t.same(lines.splice(0), [
      'node-0 0',
      'node-1 0',
      'node-0 1',
      'node-1 1',
      'node-0 2',
      'node-1 2',
    ])
    await world.sleep(200)
    t.same(lines, ['node-0 3'])
  })
})

t.test('promise timers, hrtime and random bytes are simulated too', async (t) => {
  const once = (): Promise<unknown[]> =>
    simulate({ nodes: 2, seed: 9 }, async (world) => {
      await scheduler.wait(1_000)
      const told: unknown[] = []
      for await (const beat of beats(100, 'beat')) if (told.push(beat) === 3) break
      for (let polls = 0; polls < 50; polls++) await soon()
      await pause(0)
      told.push(world.now, crypto.getRandomValues(new Uint8Array(5)).join())
      const since = process.hrtime()
      const sinceBig = process.hrtime.bigint()
      await world.sleep(1_500)
      told.push(...process.hrtime(since), process.hrtime.bigint() - sinceBig)
      t.equal(new Date().constructor, Date)
      return told
    })
  const first = await once()
  t.match(first, ['beat', 'beat', 'beat', 1_301, String, 1, 500_000_000, 1_500_000_000n])
  t.same(await once(), first)
  const putBack = virtualGlobals()
  await scheduler.wait(1)
  await soon()
  for await (const beat of beats(1, 'real')) {
    t.equal(beat, 'real')
    break
  }
  t.ok(process.hrtime()[0] >= 0 && process.hrtime.bigint() > 0n)
  t.equal(crypto.getRandomValues(new Uint8Array(4)).length, 4)
  putBack()
})

t.test('a process that is killed during real I/O has no further effects', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const node = world.node(1)
    const clusters = await world.joinAll()
    const { disk, store } = node
    const cluster = clusters[1]
    let read = (): void => {}
    const begun = new Promise<void>((resolve) => (read = resolve))
    const over = node.run(async () => {
      read()
      await readFile('package.json')
      disk.set('late', true)
      const calls = [node.join(), cluster.request('node-0', 'topic', Buffer.alloc(1))]
      const waits = [...calls, store.set('late', true), node.fetch('http://node-0/')]
      await Promise.race([...waits, new Promise((resolve) => setTimeout(resolve, 1))])
    })
    await begun
    world.kill(1)
    await Promise.race([over, world.sleep(5_000)])
    t.notOk(node.up)
    t.equal(await world.node(0).store.get('late'), undefined)
    world.start(1)
    t.equal(node.disk.get('late'), undefined)
  })
})

t.test(
  'process.exit and nested simulations throw, and a failing HTTP handler responds with 500',
  async (t) => {
    await simulate({ nodes: 2 }, async (world) => {
      t.throws(() => process.exit(1), { code: 'USAGE', message: /the test called process.exit/ })
      await t.rejects(
        simulate(only, async () => {}),
        { message: /inside another simulation/ },
      )
      world.node(0).serve(() => Promise.reject(new Error('mine')))
      const answer = await fetch('http://node-0/')
      t.equal(answer.status, 500)
      t.equal(await answer.text(), 'Error: mine')
    })
  },
)

t.test('a graceful leave shortly after a crash passes the safety checks', async () => {
  await simulate({ nodes: 3 }, async (world) => {
    const clusters = await world.joinAll()
    world.crash(0)
    await world.sleep(1_000)
    await clusters[1].leave()
    await world.sleep(10_000)
  })
})

t.test('code that outlives its process cannot set timers for the restarted process', async (t) => {
  const fired: string[] = []
  const { options, main } = simulation({ nodes: 1, swarm: { faults: 1 } }, async (world) => {
    let go = (): void => {}
    const gate = new Promise<void>((resolve) => (go = resolve))
    const node = world.node(0)
    const rest = node.run(async () => {
      await gate
      node.after(10, () => void fired.push('of the dead'))
    })
    world.kill(0)
    world.start(0)
    node.after(10, () => void fired.push('of the living'))
    go()
    await rest
    await world.healed()
  })
  await simulate(options, main)
  t.same(fired, ['of the living'])
})

t.test('simulated processes can send HTTP requests to each other', async (t) => {
  await simulate({ nodes: 3, network: { loss: 0.05 } }, async (world) => {
    const [a, b] = [world.node(0), world.node(1)]
    b.serve(async (request) => {
      const body = `${request.method} ${new URL(request.url).pathname} ${await request.text()}`
      return new Response(body, { status: 201, headers: { 'x-by': 'b' } })
    })
    const answer = await a.fetch('http://node-1/path', { method: 'POST', body: 'hello' })
    t.equal(answer.status, 201)
    t.equal(answer.headers.get('x-by'), 'b')
    t.equal(await answer.text(), 'POST /path hello')
    const [address] = b.endpoint.split(':')
    const viaGlobal = await a.run(() => fetch(new Request(`http://${address}/`)))
    t.equal(await viaGlobal.text(), 'GET / ')
    t.equal((await fetch('http://node-1/')).status, 201, 'the test function can also send requests')
    const fails = async (url: string, cause: RegExp): Promise<void> => {
      await t.rejects(a.fetch(url), { message: 'fetch failed', cause: { message: cause } })
    }
    await fails('http://elsewhere/', /ENOTFOUND/)
    await fails('http://node-2/', /ECONNREFUSED/)
    b.serve(() => new Promise(() => {}))
    const waits = fails('http://node-1/', /ECONNRESET/)
    const gives = t.rejects(a.fetch('http://node-1/', { signal: AbortSignal.timeout(50) }), {
      name: 'TimeoutError',
    })
    await gives
    await t.rejects(a.fetch('http://node-1/', { signal: AbortSignal.abort() }), {
      name: 'AbortError',
    })
    await world.sleep(1_000)
    world.kill(1)
    await waits
    world.start(1)
    world.crash(1)
    await fails('http://node-1/', /ETIMEDOUT/)
  })
})

t.test('the store is shared by all nodes, and can be slow or unreachable', async (t) => {
  const faults = [
    { kind: 'store', atMs: 10_000, forMs: 5_000, nodes: [0], with: { how: 'slow', ms: 1_000 } },
    { kind: 'store', atMs: 20_000, forMs: 10_000 },
  ] as const
  await simulate({ nodes: 2, faults, durationMs: 40_000 }, async (world) => {
    const [a, b] = [world.node(0).store, world.node(1).store]
    t.equal(a, world.node(0).store)
    t.equal(await a.get('k'), undefined)
    await a.set('k', { n: 1 }, { token: '7' })
    t.same(await b.get('k'), { n: 1 })
    await t.rejects(b.set('k', 2, { token: '6' }), { code: 'STALE_TOKEN' })
    t.equal(await b.update('n', (n) => Number(n ?? 0) + 1), 1)
    await world.sleep(10_500 - world.now)
    const from = world.now
    await a.get('k')
    t.ok(world.now - from >= 2_000)
    await world.sleep(21_000 - world.now)
    await t.rejects(b.get('k'), { message: /did not respond within 5000 ms/ })
    await world.healed()
    t.same(await b.get('k'), { n: 1 })
  })
})

t.test('a restarted program sees the disk contents that the restart specifies', async (t) => {
  const found: string[] = []
  const program = ({ index, disk }: SimulatedNode): void => {
    found.push(`${index}: ${String(disk.get('lives') ?? 0)}`)
    disk.set('lives', Number(disk.get('lives') ?? 0) + 1)
  }
  await simulate({ nodes: 1, program }, async (world) => {
    await world.sleep(10)
    world.start(0, 'kept')
    world.start(0, 'stale')
    world.start(0, 'lost')
    world.start(0, 'synced')
    t.same(found, ['0: 0', '0: 1', '0: 1', '0: 0', '0: 1'])
  })
  const fails = { nodes: 1, program: () => Promise.reject(new Error('its own')) }
  await t.rejects(
    simulate(fails, (world) => world.sleep(1_000)),
    { message: 'its own' },
  )
})

t.test('every kind of process fault can be injected into a user simulation', async (t) => {
  const kinds = ['crash', 'kill', 'leave', 'withdraw', 'restart', 'refuse', 'power'] as const
  const clocks = [
    'stall',
    'suspend',
    'freeze',
    'slow',
    'jitter',
    'drift',
    'step',
    'isolate',
  ] as const
  const faults = [...kinds, ...clocks].map((kind, i) => {
    return {
      kind,
      atMs: 3_000 + 4_000 * i,
      forMs: FAULTS[kind].lasts ? 2_000 : undefined,
      nodes: [i % 4],
    }
  })
  const program = async (node: SimulatedNode): Promise<void> => {
    await node.join()
  }
  const split = { kind: 'partition', atMs: 60_000, groups: [[0], [1, 2, 3]] }
  const options = { nodes: 4, program, faults: [...faults, split as never], durationMs: 70_000 }
  await simulate(options, async (world) => {
    await world.healed()
    const all = (): boolean =>
      [0, 1, 2, 3].every((i) => world.node(i).cluster?.members.length === 4)
    await world.until(all, 60_000)
  })
  const needs = { nodes: 2, faults: [{ kind: 'join', atMs: 1 }] } as const
  await t.rejects(
    simulate(needs, async () => {}),
    { code: 'USAGE', message: /requires the "program" option/ },
  )
  const alone = { nodes: 2, swarm: { kinds: ['meta'] } } as const
  await t.rejects(
    simulate(alone, async () => {}),
    { message: /"meta" works only in scenarios/ },
  )
})

t.test('a timeout error includes each member’s view of the cluster', async (t) => {
  const waits = simulate({ nodes: 3, limitMs: 30_000, seed: 5 }, async (world) => {
    const clusters = await world.joinAll()
    clusters[0].ring('jobs', { slots: 16 })
    await world.sleep(2_000)
    world.crash(2)
    await world.until(() => clusters[0].members.length === 9, 2_000)
  })
  const message =
    /until: the condition was still false after 2000 ms: \(\) => [^]*=== 9\nat \d+ ms, seed 5:\n {2}node-0 sees .*node-2 suspect; owns 16 of 16 slots in "\w+"\n.*\n {2}node-2 has exited/
  await t.rejects(waits, { message })
  const never = simulate({ nodes: 1, limitMs: 1_000 }, () => new Promise(() => {}))
  await t.rejects(never, { message: /still waiting at 1000 ms[^]*node-0 has not joined/ })
})

t.test('a ring that violates its ownership guarantee fails the simulation', async (t) => {
  t.teardown(injectBug('votes-for-all'))
  const cutOff = simulate({ nodes: 3, seed: 1 }, async (world) => {
    const voters = ['node-0', 'node-1', 'node-2']
    const clusters = await world.joinAll()
    const rules = {
      slots: 16,
      mode: 'majority',
      voters,
      stopAfterMs: 9_000,
      takeAfterMs: 10_000,
    } as const
    for (const cluster of clusters) cluster.ring('jobs', rules)
    await world.sleep(25_000)
    world.partition([[0], [1, 2]])
    await world.sleep(20_000)
  })
  await t.rejects(cutOff, { code: 'UNSAFE', message: /^R\d+ \(.+\) at \d+ ms, node-/ })
})

t.test('timers set by the test use virtual time and keep their async context', async (t) => {
  const store = new AsyncLocalStorage<string>()
  await simulate({ nodes: 1 }, async (world) => {
    world.node(0).serve(({ url }) => {
      return url.endsWith('/none') ? (undefined as never) : new Response('here')
    })
    const began = Date.now()
    const seen: unknown[] = []
    store.run('mine', () => {
      setTimeout(async () => {
        seen.push(Date.now() - began, store.getStore())
        seen.push(await (await fetch('http://node-0/')).text())
        seen.push((await fetch('http://node-0/none')).status)
      }, 1_000)
    })
    await world.sleep(2_000)
    t.same(seen, [1_000, 'mine', 'here', 500])
  })
})

t.test('a timer does not fire early if its clock slows down', async (t) => {
  const faults = [{ kind: 'drift', atMs: 500, nodes: [0], with: { ppm: -100_000 } }] as const
  await simulate({ nodes: 1, faults }, async (world) => {
    await world.node(0).sleep(1_000)
    t.equal(world.clockOf(0), 1_000)
  })
})
