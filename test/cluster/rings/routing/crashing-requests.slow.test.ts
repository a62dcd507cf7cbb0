import t from 'tap'
import type { ClusterRing, RouteOptions } from '../../../../lib/index.js'
import { type SimulatedWorld, simulate } from '../../../../sim/index.js'
import { isSoak } from '../../../support/soak.js'

const NOTHING = new Uint8Array(0)
const NODES = 5

interface Service {
  readonly world: SimulatedWorld
  /** The ring of node 0, which owns no slots and sends the requests. */
  readonly ring: ClusterRing
  /** Resolves with undefined, or with the error of the request. */
  readonly send: (key: string, timeoutMs?: number) => Promise<any>
}

/** Runs a test on members whose idempotent route calls `work` with the index of their node. */
async function withService(
  work: (world: SimulatedWorld, index: number) => unknown,
  test: (service: Service) => Promise<void>,
  options: RouteOptions & { seed?: number; mode?: 'available' | 'lease' } = {},
): Promise<void> {
  const { seed = 1, mode, ...route } = options
  let current!: SimulatedWorld
  const program: NonNullable<Parameters<typeof simulate>[0]['program']> = async (node) => {
    const cluster = await node.join({ weight: node.index === 0 ? 0 : 1 })
    const handle = async (): Promise<void> => void (await work(current, node.index))
    const leases = mode === 'lease' ? node.store.leases : undefined
    cluster
      .ring('jobs', { slots: 16, drainMs: 500, mode, leases })
      .handle('work', handle, { idempotent: true, ...route })
  }
  await simulate({ nodes: NODES, seed, program }, async (world) => {
    current = world
    await world.sleep(6_000)
    const ring = world.node(0).cluster!.ring('jobs')
    const send = (key: string, timeoutMs = 30_000): Promise<unknown> => {
      const sent = world.node(0).run(() => ring.forward('work', key, NOTHING, { timeoutMs }))
      return sent.then(
        () => undefined,
        (error) => error,
      )
    }
    await test({ world, ring, send })
  })
}

const FAULTS: Record<string, (world: SimulatedWorld, index: number) => void> = {
  exits: (world, index) => world.kill(index),
  vanishes: (world, index) => world.crash(index),
  freezes: (world, index) => world.freeze(index, 600_000),
  'exits and is restarted': (world, index) => {
    world.kill(index)
    void world.node(0).run(() => world.sleep(50).then(() => world.start(index)))
  },
}

for (const [name, fault] of Object.entries(FAULTS)) {
  for (const hedge of isSoak || name === 'freezes' ? [false, true] : [false]) {
    t.test(
      `a request whose receiver ${name} reaches two processes (hedge: ${hedge})`,
      async (t) => {
        let victims = 0
        const work = (world: SimulatedWorld, index: number): Promise<never> => {
          victims++
          fault(world, index)
          return new Promise(() => {})
        }
        const test = async ({ ring, send }: Service): Promise<void> => {
          const message = /two members died or hung .*\("node-\d" and "node-\d"\); check whether/
          t.match(await send('poison'), {
            code: 'CALL_LOST',
            message,
            slots: [ring.slotOf('poison')],
          })
          t.equal(victims, 2)
        }
        await withService(work, test, { hedge })
      },
    )
  }
}

t.test('a request that has ended one owner and blocks the next is not hedged', async (t) => {
  let victims = 0
  const work = (world: SimulatedWorld, index: number): Promise<never> => {
    // The replica of the first owner survives, so that the request reaches the second owner.
    const isReplica = !world.node(index).cluster!.ring('jobs').owns('poison')
    if (isReplica && victims === 1) throw new Error('not the owner')
    FAULTS[++victims === 1 ? 'exits' : 'freezes'](world, index)
    return new Promise(() => {})
  }
  const test = async ({ send }: Service): Promise<void> => {
    t.match(await send('poison'), { code: 'CALL_LOST' })
    t.equal(victims, 2)
  }
  await withService(work, test, { hedge: true })
})

t.test('an attempt that could not be sent does not count', async (t) => {
  let attempts = 0
  const work = (world: SimulatedWorld, index: number): unknown => {
    if (++attempts > 1) return undefined
    world.kill(index)
    return new Promise(() => {})
  }
  await withService(work, async ({ world, ring, send }) => {
    world.kill(Number(ring.owner('key')!.member.id.slice(-1)))
    await world.sleep(5)
    t.equal(await send('key'), undefined)
    t.equal(attempts, 2)
  })
})

t.test('an owner that vanished before it was contacted does not count after a hedge', async (t) => {
  let attempts = 0
  const work = (world: SimulatedWorld, index: number): unknown => {
    if (++attempts > 1) return undefined
    world.kill(index)
    return new Promise(() => {})
  }
  const test = async ({ world, ring, send }: Service): Promise<void> => {
    // The request waits for a connection to the owner, so the owner never receives it.
    world.crash(Number(ring.owner('key')!.member.id.slice(-1)))
    t.same([await send('key'), attempts], [undefined, 2])
  }
  await withService(work, test, { hedge: true })
})

t.test('owners that leave during a request do not count', async (t) => {
  let attempts = 0
  const work = (world: SimulatedWorld, index: number): unknown => {
    if (++attempts > 3) return undefined
    void world.node(0).run(async () => {
      await world.node(index).cluster!.leave()
      world.kill(index)
    })
    return new Promise(() => {})
  }
  await withService(work, async ({ send }) => {
    t.same([await send('key'), attempts], [undefined, 4])
  })
})

t.test('the loss of a zone costs a request only one owner', async (t) => {
  await simulate({ nodes: 9, checks: false }, async (world) => {
    const clusters = await Promise.all(
      Array.from({ length: 9 }, (_, index) => world.join(index, { zone: `zone-${index % 3}` })),
    )
    const [ring] = clusters.map((cluster, index) => {
      return world.node(index).run(() => {
        const own = cluster.ring('jobs', { slots: 128 })
        own.handle('work', () => NOTHING, { idempotent: true })
        return own
      })
    })
    const sendAll = (): Promise<unknown[]> => {
      const send = (key) => ring.forward('work', `${key}`, NOTHING, { timeoutMs: 30_000 })
      const outcomeOf = (_, key) =>
        send(key).then(
          () => 'ok',
          ({ code }) => code,
        )
      return world.node(0).run(() => Promise.all(Array.from({ length: 300 }, outcomeOf)))
    }
    await world.sleep(5_000)
    // A request counts a member as lost only if it was sent over an open connection.
    await sendAll()
    for (const index of [1, 4, 7]) world.crash(index)
    t.same(new Set(await sendAll()), new Set(['ok']))
  })
})

t.test(
  "a faulty owner's requests avoid its zone before its neighbours are suspected",
  async (t) => {
    await simulate({ nodes: 6, checks: false }, async (world) => {
      const clusters = await Promise.all(
        Array.from({ length: 6 }, (_, index) => world.join(index, { zone: `zone-${index % 3}` })),
      )
      const rings = clusters.map((cluster, index) => {
        return world.node(index).run(() => cluster.ring('jobs', { slots: 512 }))
      })
      await world.sleep(5_000)
      const keys = Array.from({ length: 2_000 }, (_, key) => `${key}`).filter((key) =>
        rings[1].owns(key),
      )
      // The caller detects the failure, but receives no claim of an heir.
      clusters[0].on('member', ({ state }) => {
        if (state === 'faulty') world.partition([[0], [1, 2, 3, 4, 5]])
      })
      world.kill(1)
      await world.sleep(400)
      const unclaimed = keys.map((key) => rings[0].owner(key)!).filter(({ term }) => term === 0n)
      t.same(new Set(unclaimed.map(({ member }) => member.zone)), new Set(['zone-0', 'zone-2']))
    })
  },
)

t.test('single crashes and a rolling restart fail no request', async (t) => {
  const handlerMs = 2_000
  // This is the shortest timeout that the guide recommends.
  const timeoutMs = 2 * handlerMs + 5_000
  const test = async ({ world, send }: Service): Promise<void> => {
    const state = { isOver: false, errors: [] as unknown[], sent: 0 }
    const callers = Array.from({ length: 8 }, async () => {
      while (!state.isOver)
        state.errors.push(...[(await send(`key-${state.sent++}`, timeoutMs)) ?? []].flat())
    })
    for (const stop of ['kill', 'crash', 'leave'] as const) {
      for (let index = 1; index < (isSoak || stop === 'leave' ? NODES : 3); index++) {
        if (stop === 'leave') await world.node(index).cluster!.leave()
        world[stop === 'leave' ? 'kill' : stop](index)
        await world.sleep(index % 2 === 0 ? 20 : 5_000)
        world.start(index)
        await world.sleep(stop === 'leave' ? 500 : 3_000)
      }
    }
    state.isOver = true
    await Promise.all(callers)
    t.same(state.errors, [])
    t.ok(state.sent > 100)
  }
  for (const seed of isSoak ? [1, 2] : [1]) {
    for (const mode of ['available', 'lease'] as const) {
      await withService((world) => world.sleep(handlerMs), test, { seed, mode, hedge: seed === 2 })
    }
  }
})
