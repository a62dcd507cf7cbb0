import { getEventListeners } from 'node:events'
import t from 'tap'
import type { LeaseStore } from '../../lib/index.js'
import { simulate } from '../../sim/index.js'
import { componentsOf } from '../support/components.js'

// These tests check that members neither lose data nor leak resources under unusual conditions.

t.test(
  'a burst of small broadcasts is fully delivered, even just before the sender leaves',
  async (t) => {
    await simulate({ nodes: 3 }, async (world) => {
      const all = await world.joinAll()
      const got = all.map(() => 0)
      all.forEach((one, i) => one.handle('n', () => void got[i]++))
      for (let i = 0; i < 3_000; i++) await all[0].broadcast('n', Buffer.of(1))
      await all[0].leave()
      await world.sleep(20_000)
      t.same(got, [3_000, 3_000, 3_000])
    })
  },
)

t.test(
  'broadcast handlers and readers of shared state receive their own copy of the bytes',
  async (t) => {
    await simulate({ nodes: 12 }, async (world) => {
      const all = await world.joinAll()
      const seen = new Set<number>()
      for (const one of all) one.handle('n', ({ body }) => void seen.add(body[0]++))
      await all[0].broadcast('n', Buffer.of(100))
      all[0].state.set('hits', Buffer.of(1))
      await world.until(() => all[1].state.get('hits', 'node-0') !== undefined, 10_000)
      const hits = all[0].state.get('hits') as Uint8Array
      hits[0]++
      all[0].state.set('hits', hits)
      await world.until(() => all[1].state.get('hits', 'node-0')?.[0] === 2, 10_000)
      all[1].state.of('node-0').get('hits')?.fill(9)
      t.equal(all[1].state.get('hits', 'node-0')?.[0], 2)
      await world.sleep(10_000)
      t.same([...seen], [100])
    })
  },
)

t.test('requests keep working when the call id wraps around at 2³²', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const [a, b] = await world.joinAll()
    b.handle('echo', ({ body }) => body)
    const ask = (): Promise<Uint8Array> => a.request(b.id, 'echo', Buffer.of(7))
    await ask()
    const { channels } = componentsOf(a).messenger as unknown as {
      channels: { opened: Map<string, { calls: number }> }
    }
    channels.opened.get(b.id)!.calls = 2 ** 32 - 3
    for (let i = 0; i < 5; i++) t.same(await ask(), Buffer.of(7))
  })
})

t.test(
  'broadcasts from a restarted member arrive even if its clock was ahead before',
  async (t) => {
    await simulate({ nodes: 3, checks: false }, async (world) => {
      const { clock } = world.processAt(2).machine
      clock.wallOffsetSeconds = 3_600
      const all = await world.joinAll()
      const got: string[] = []
      for (const one of all.slice(0, 2)) one.handle('n', ({ body }) => void got.push(String(body)))
      await all[2].broadcast('n', Buffer.from('first'))
      await world.sleep(10_000)
      await all[2].leave()
      clock.wallOffsetSeconds = 0
      const again = await world.join(2)
      await world.until(() => all[0].members.length === 3, 30_000)
      await world.sleep(10_000)
      await again.broadcast('n', Buffer.from('again'))
      await world.sleep(10_000)
      t.same(got, ['first', 'first', 'again', 'again'])
    })
  },
)

t.test(
  'a member whose clock was set back still receives shared state and broadcasts',
  async (t) => {
    await simulate({ nodes: 3 }, async (world) => {
      const [a, b, c] = await world.joinAll()
      const got: string[] = []
      a.handle('n', ({ body }) => void got.push(String(body)))
      world.stepClock(0, -48 * 3_600)
      await world.sleep(60_000)
      await b.broadcast('n', Buffer.from('news'))
      c.state.set('colour', Buffer.from('blue'))
      await world.until(() => a.state.get('colour', c.id) !== undefined && got.length === 1, 10_000)
      t.same(got, ['news'])
      t.equal(a.stats.messagesMalformed, 0)
    })
  },
)

t.test('reading only the first response of a query leaks no abort listeners', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const all = await world.joinAll()
    for (const one of all) one.handle('q', () => Buffer.of(1))
    const { signal } = new AbortController()
    for (let i = 0; i < 20; i++) await all[0].query('q', Buffer.of(), { signal }).next()
    await world.sleep(10_000)
    t.equal(getEventListeners(signal, 'abort').length, 0)
  })
})

t.test('a single lost request to the lease store does not cause the loss of a slot', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const rows = new Map<number, { holder: string; token: bigint; ends: number }>()
    let asked = 0
    const leases: LeaseStore = {
      async acquire({ holder, giver, slots, token, ttlMs }) {
        if (asked++ % 50 === 49) return new Promise(() => {})
        const granted = slots.filter((slot) => {
          const row = rows.get(slot)
          const fits = row === undefined || [holder, giver].includes(row.holder)
          if (fits || (row.ends <= world.now && row.token < token)) {
            rows.set(slot, { holder, token, ends: world.now + ttlMs })
            return true
          }
          return false
        })
        return { slots: granted, seen: token - 1n }
      },
    }
    const all = await world.joinAll()
    const rings = all.map((one) => one.ring('r', { slots: 16, mode: 'lease', leases }))
    await Promise.all(rings.map((ring) => ring.settled()))
    const lost: string[] = []
    for (const ring of rings) ring.on('release', ({ reason }) => void lost.push(reason))
    await world.sleep(300_000)
    t.same(lost, [])
    t.ok(asked > 200)
  })
})

t.test('a member that only forwards requests adopts the ring options of the workers', async (t) => {
  await simulate({ nodes: 3, checks: false }, async (world) => {
    const old = { slots: 8, role: 'worker' }
    const work = async (node: number, options: object) => {
      const one = await world.join(node, { roles: ['worker'] })
      const ring = one.ring('r', { ...old, ...options })
      ring.handle('do', () => Buffer.from(`${ring.slots}`))
      return one
    }
    const workers = [await work(0, {}), await work(1, {})]
    const front = (await world.join(2)).ring('r', old)
    const ask = async (): Promise<string> => String(await front.forward('do', 'k', Buffer.of()))
    await world.sleep(10_000)
    t.equal(await ask(), '8')
    for (const node of [0, 1]) {
      await workers[node].leave()
      workers[node] = await work(node, { slots: 16, generation: 1 })
      await world.sleep(10_000)
    }
    await world.sleep(20_000)
    t.equal(await ask(), '16')
  })
})

t.test('requests go to the new process after it has taken over a member id', async (t) => {
  await simulate({ nodes: 3, checks: false }, async (world) => {
    const a = await world.join(0)
    const old = await world.join(1, { id: 'b' })
    old.handle('who', () => Buffer.from('old'))
    await world.until(() => a.members.length === 2, 10_000)
    const ask = async (): Promise<string> => {
      return a
        .request('b', 'who', Buffer.of(), { timeoutMs: 1_000 })
        .then(String, ({ code }) => code)
    }
    t.equal(await ask(), 'old')
    world.stall(1, 60_000)
    const next = await world.join(2, { id: 'b' })
    next.handle('who', () => Buffer.from('new'))
    await world.until(() => a.member('b')?.endpoint === next.self.endpoint, 20_000)
    t.equal(await ask(), 'new')
  })
})

t.test('a connection that silently stops working is replaced', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const [a, b] = await world.joinAll()
    b.handle('echo', async ({ body }) => {
      if (body[0] === 9) await world.sleep(2_000)
      return body
    })
    const ask = (value: number, timeoutMs: number): Promise<unknown> => {
      return a.request(b.id, 'echo', Buffer.of(value), { timeoutMs }).catch(({ code }) => code)
    }
    await ask(1, 500)
    await world.sleep(1_000)
    const { channels } = componentsOf(a).messenger as unknown as {
      channels: { opened: Map<string, { stream: { send(): void } }> }
    }
    const slow = ask(9, 5_000)
    for (const value of [2, 4]) {
      // Drop all outgoing data, as a firewall does after it has expired the connection.
      channels.opened.get(b.id)!.stream.send = () => {}
      t.equal(await ask(value, 500), 'DEADLINE')
      t.same(await ask(value + 1, 500), Buffer.of(value + 1))
      t.same(
        await slow,
        Buffer.of(9),
        'a response that was in flight on the old connection still arrives',
      )
    }
  })
})

t.test('leave() after close() resolves only when the member has closed', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const [a] = await world.joinAll()
    let closed = false
    a.on('closed', () => (closed = true))
    void a.close()
    await a.leave()
    t.ok(closed)
  })
})
