import { readFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import ts from 'typescript'
import type { ClusterRing, Invalidation, SlotContext } from '../../../lib/index.js'
import { countersOf } from '../../self-tests/experiments/linearizability.js'
import { withRings } from './with-rings.js'

// Tests what happens after a slot has temporarily had two owners, when the original owner keeps the
// slot under a higher fencing token.

/** Extracts the source of the function `change` from a file, and strips its types and comments. */
function recipeOf(file: string): string {
  const [code] = /^( *)async function change\([^]*?^\1\}$/m.exec(readFileSync(file, 'utf8')) ?? ['']
  const compilerOptions = { target: ts.ScriptTarget.ES2022, removeComments: true }
  return ts.transpileModule(code, { compilerOptions }).outputText
}

const RECIPE = recipeOf('test/self-tests/experiments/linearizability.ts')

type Cart = readonly string[]
type Change = (key: string, own: SlotContext, edit: (cart: Cart) => Cart) => Promise<Cart>
type Recipe = (
  ring: ClusterRing,
  known: Map<string, unknown>,
  read: (key: string, token: string) => Promise<Cart>,
  write: (key: string, cart: Cart, token: string) => Promise<void>,
) => Change

/**
 * Runs the given update logic on the owners while one owner is partitioned three times. Returns the
 * number of shopping carts that lost a confirmed item.
 */
async function lostCarts(t: Test, recipe: string): Promise<number> {
  const changeOf = new Function('ring, known, read, write', `${recipe}\nreturn change`) as Recipe
  const keys = Array.from({ length: 12 }, (_, i) => `cart ${i}`)
  let lost = 0
  await withRings(5, { slots: 16 }, async (world, _clusters, rings) => {
    const routes = rings.map((ring, i) => {
      const { store } = world.node(i)
      const change = changeOf(
        ring,
        new Map(),
        async (key, token) => ((await store.get(key, { token })) ?? []) as Cart,
        (key, cart, token) => store.set(key, cart, { token }),
      )
      const add = ring.route<string, Cart>('add')
      add.handle(({ key, body }) => {
        const work = (own: SlotContext): Promise<Cart> =>
          change(`${key}`, own, (cart) => [...cart, body])
        return ring.run(key, work, { exclusive: true })
      })
      return add
    })
    const confirmed = new Map(keys.map((key) => [key, [] as string[]]))
    const all = async (at: number, item: string): Promise<void> => {
      for (const key of keys) {
        const added = routes[at].forward(key, item).then(() => confirmed.get(key)?.push(item))
        await added.catch(() => {})
      }
    }
    await all(0, 'tea')
    for (const cut of [0, 1, 0]) {
      const others = [0, 1, 2, 3, 4].filter((i) => i !== cut)
      const heal = world.partition([[cut], others])
      await world.sleep(15_000)
      await all(cut, `milk ${cut}`)
      heal()
      await world.sleep(20_000)
      await all(others[0], `bread ${cut}`)
    }
    for (const key of keys) {
      const cart = (await world.node(1).store.get(key)) as Cart
      const items = confirmed.get(key) as string[]
      t.ok(items.length >= 4, `${key}: ${items.length} confirmed`)
      if (!items.every((item) => cart.includes(item))) lost++
    }
  })
  return lost
}

t.test('the token changes whenever another owner may have changed cached data', async (t) => {
  t.equal(await lostCarts(t, RECIPE), 0)
  const broken = RECIPE.replace('last?.token === token', 'last !== undefined')
  t.not(broken, RECIPE)
  t.ok((await lostCarts(t, broken)) > 0, 'writes are lost if the recipe does not compare tokens')
})

t.test('an owner whose write is rejected gets a higher token and reads again', async (t) => {
  await withRings(1, {}, async (world, _clusters, [ring]) => {
    const add = countersOf(world.node(0), ring, { fenced: true })
    t.equal(await add('sum', 1), 1)
    const token = await ring.run('sum', ({ term }) => `${term + (1_000n << 20n)}`)
    await world.node(0).store.set('sum', 5, { token })
    await t.rejects(add('sum', 1), { code: 'STALE_TOKEN', seen: token })
    t.equal(await add('sum', 1), 6)
  })
})

/** Reports a token above the current one for one slot or for all slots, and returns that token. */
function seeHigher(ring: ClusterRing, own: Pick<SlotContext, 'term'>, slot?: number): string {
  const seen = `${own.term + (1_000n << 20n)}`
  ring.reportStaleToken(seen, slot)
  return seen
}

t.test(
  'runs in flight keep their token and are aborted, while nested and new runs get the new token',
  async (t) => {
    await withRings(1, {}, async (world, _clusters, [ring]) => {
      const told: Invalidation[] = []
      ring.on('invalidate', (invalidation) => void told.push(invalidation))
      const [slot, other] = ring.owned
      for (const options of [{}, { timeoutMs: 5_000 }]) {
        await ring.runSlot(
          slot,
          async (own) => {
            const { term, token, signal, moving } = own
            const seen = seeHigher(ring, own, slot)
            t.same([own.term, own.token, own.check()], [term, token, false])
            t.same([signal.aborted, signal.reason, moving.aborted], [true, 'superseded', true])
            const inner = await ring.runSlot(
              slot,
              (nested) => [nested.token, nested.check()] as const,
            )
            t.ok(BigInt(inner[0]) > BigInt(seen) && inner[1])
            t.same(told.splice(0), [{ slots: [slot], token: inner[0], from: undefined }])
            t.equal(JSON.stringify(own), JSON.stringify({ slot, token }))
          },
          options,
        )
      }
      const before = await ring.runSlot(other, ({ token }) => token)
      ring.reportStaleToken(before, 64)
      t.equal(
        await ring.runSlot(other, ({ token }) => token),
        before,
        'other slots keep their token',
      )
      await ring.runSlot(other, (own) => void seeHigher(ring, own))
      t.same(
        told[0].slots.length,
        63,
        'a report without a slot invalidates all slots with a lower token',
      )
      await world.sleep(1)
    })
  },
)

t.test('a worker restarts once its previous call has returned', async (t) => {
  await withRings(1, {}, async (world, _clusters, [ring]) => {
    const [slot] = ring.owned
    const calls: string[] = []
    ring.each(async (own) => {
      if (own.slot !== slot) return
      calls.push(own.token)
      await new Promise((resolve) => void own.signal.addEventListener('abort', resolve))
      await world.sleep(100)
      calls.push(`${own.token} ends`)
    })
    const seen = await ring.runSlot(slot, (own) => seeHigher(ring, own, slot))
    await world.sleep(50)
    t.equal(calls.length, 1)
    await world.sleep(100)
    t.equal(calls[1], `${calls[0]} ends`)
    t.ok(BigInt(calls[2]) > BigInt(seen))
    await world.sleep(1_000)
    t.equal(calls.length, 3)
  })
})

t.test(
  'the contexts of `acquire` listeners and hooks stay valid while the slot is owned',
  async (t) => {
    await withRings(1, {}, async (world, _clusters, [ring]) => {
      const [slot] = ring.owned
      let carried: SlotContext | undefined
      const calls: string[] = []
      const carrier = {
        release: () => {},
        acquire: (own: SlotContext) => {
          if (own.slot !== slot) return
          carried = own
          calls.push('acquire')
        },
      }
      ring.carry(carrier)
      await world.sleep(10)
      const seen = await ring.runSlot(slot, (own) => seeHigher(ring, own, slot))
      await ring.runSlot(slot, () => {})
      t.same(calls, ['acquire'], 'state is not discarded without an invalidate hook')
      t.same(
        [carried?.check(), carried?.signal.aborted, carried?.moving.aborted],
        [true, false, false],
      )
      t.ok(BigInt(carried?.token as string) > BigInt(seen))
      t.same(JSON.parse(JSON.stringify(carried)), { slot, token: carried?.token })
    })
  },
)

t.test('the invalidate hook runs before new runs start', async (t) => {
  await withRings(1, { drainMs: 400, slots: 1_024 }, async (world, [cluster], [ring]) => {
    const faults: string[] = []
    cluster.on('fault', ({ message }) => void faults.push(message))
    const [throws, hangs, ...fine] = ring.owned
    const memory = new Map<number, string>()
    ring.carry({
      release: () => {},
      acquire: ({ slot }) => void memory.set(slot, 'old'),
      invalidate: async ({ slot }) => {
        if (slot === throws) throw new Error('no')
        if (slot === hangs) await new Promise(() => {})
        await world.sleep(5)
        memory.delete(slot)
      },
    })
    await world.until(() => memory.size === 1_024, 10_000)
    await ring.runSlot(throws, (own) => void seeHigher(ring, own))
    const found = await Promise.all(fine.map((slot) => ring.runSlot(slot, () => memory.get(slot))))
    t.ok(
      found.every((state) => state === undefined),
      'every run sees the invalidated state',
    )
    await ring.runSlot(hangs, () => {})
    t.match(faults.sort(), [
      `the invalidate() hook for slot ${throws} of ring "jobs" threw: no`,
      `the invalidate() hook for slot ${hangs} of ring "jobs" did not finish within drainMs (400 ms)`,
    ])
  })
})

t.test('a handoff in progress restarts with fresh state', async (t) => {
  await withRings(2, {}, async (world, clusters, [ring, next]) => {
    const [slot] = ring.owned
    const calls: string[] = []
    let loops = 0
    const carrier = (name: string) => {
      let memory = 'new'
      const note = (own: SlotContext, what: string): void => {
        if (own.slot === slot) calls.push(`${name} ${what}`)
      }
      return {
        release: async (own: SlotContext) => {
          note(own, `packs ${memory}`)
          if (own.slot === slot && memory === 'old') {
            await world.sleep(50)
            seeHigher(ring, own, slot)
            t.notOk(own.check(), 'the old context is no longer valid')
          }
          return Buffer.from(memory)
        },
        acquire: (own: SlotContext, state: Uint8Array | undefined) => {
          memory = String(state ?? 'old')
          note(own, `gets ${memory}`)
        },
        invalidate: (own: SlotContext) => {
          memory = 'new'
          note(own, 'reads again')
        },
      }
    }
    ring.carry(carrier('a'))
    next.carry(carrier('b'))
    await world.sleep(100)
    calls.length = 0
    ring.each((own) => void (own.slot === slot && loops++))
    clusters[0].setTraits({ weight: 0 })
    await world.until(() => next.owned.includes(slot), 10_000)
    await next.runSlot(slot, () => {})
    t.same(calls, ['a packs old', 'a gets old', 'a reads again', 'a packs new', 'b gets new'])
    t.equal(loops, 2, 'the worker has restarted in between')
  })
})

t.test('runs that started before a cancelled handoff are also aborted', async (t) => {
  await withRings(2, { drainMs: 3_000 }, async (world, [a], [ring]) => {
    const [slot] = ring.owned
    const owns: SlotContext[] = []
    const begin = (): void => {
      void ring.runSlot(slot, (own) => {
        owns.push(own)
        return world.sleep(60_000)
      })
    }
    begin()
    a.setTraits({ weight: 0 })
    await world.sleep(1_500)
    a.setTraits({ weight: 1 })
    await world.sleep(4_000)
    begin()
    t.not(owns[0], owns[1], 'the two acquisitions have different contexts')
    seeHigher(ring, owns[1], slot)
    t.same(
      owns.map(({ check, signal }) => [check(), signal.reason]),
      [0, 1].map(() => [false, 'superseded']),
    )
  })
})
