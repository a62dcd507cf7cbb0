import t from 'tap'
import type { ClusterRing, ForwardOptions } from '../../../../lib/index.js'
import { type SimulatedWorld, simulate } from '../../../../sim/index.js'
import { keysOf, outcomeOf } from '../requests.js'

const NEVER = new Promise<void>(() => {})

interface Service {
  readonly world: SimulatedWorld
  readonly rings: ClusterRing[]
  /** The node and the request's number for each start of the handler. */
  readonly runs: [node: number, request: number][]
  /** Sends a request from node 0, which owns no slots, for a key that node 1 owns at first. */
  readonly send: (request: number, options?: ForwardOptions) => Promise<string>
}

/** A simulated process has no heartbeat thread, so the tests announce `hanging` with `setWithdrawn`. */
async function withService(
  work: (service: Service, node: number) => unknown,
  test: (service: Service) => Promise<void>,
): Promise<void> {
  await simulate({ nodes: 5, seed: 1 }, async (world) => {
    const rings: ClusterRing[] = []
    for (let node = 0; node < 5; node++) {
      const cluster = await world.join(node, { weight: Math.sign(node) })
      rings.push(cluster.on('fault', () => {}).ring('jobs', { slots: 16, drainMs: 500 }))
    }
    await world.sleep(10_000)
    const [key] = keysOf(rings[0], 'node-1', 1)
    const send: Service['send'] = (request, options) => {
      const body = Buffer.from(String(request))
      return outcomeOf(rings[0].forward('work', key, body, { timeoutMs: 20_000, ...options }))
    }
    const service: Service = { world, rings, runs: [], send }
    for (let node = 1; node < 5; node++) {
      const handle = async ({ body }): Promise<void> => {
        service.runs.push([node, Number(String(body))])
        await work(service, node)
      }
      rings[node].handle('work', handle, { inFlightMax: 2_000 })
    }
    await test(service)
  })
}

const hangOnFirstOwner = (_: Service, node: number) => node === 1 && NEVER
const moved = ({ runs }: Service) => runs.filter(([node]) => node !== 1).map(([, id]) => id)

t.test('sent requests follow the slot in order, but only if they are idempotent', async (t) => {
  await withService(hangOnFirstOwner, async (service) => {
    const { world, rings, send } = service
    const sent = [0, 1, 2, 3].map((request) => send(request, { idempotent: request < 3 }))
    await world.sleep(500)
    rings[1].setWithdrawn(true)
    await world.sleep(4_000)
    t.same(moved(service), [0, 1, 2])
    t.same(await Promise.all(sent), ['ok', 'ok', 'ok', 'DEADLINE'])
  })
})

for (const [state, expected] of Object.entries({ withdrawn: [0, 1, 2], blocked: [] })) {
  t.test(`${expected.length} sent writes follow the slot of a ${state} owner`, async (t) => {
    await withService(hangOnFirstOwner, async (service) => {
      const { world, rings, send } = service
      rings[0].handle('work', () => {}, { exclusive: true, idempotent: true })
      if (state === 'blocked') {
        // The owner responds to the second query, and to no other.
        const queriedAt = new Set<number>()
        rings[0].peers.wasBlockedSince = (_, time) => {
          queriedAt.add(rings[0].peers.clock.now())
          return queriedAt.size > 2 && [...queriedAt][1] >= time
        }
      }
      for (const request of [0, 1, 2]) void send(request)
      await world.sleep(500)
      rings[1].setWithdrawn(true)
      await world.sleep(8_000)
      t.same(moved(service), expected)
    })
  })
}

t.test('a request that is queued on a full connection moves, and runs once', async (t) => {
  await withService(hangOnFirstOwner, async (service) => {
    const { world, rings, runs, send } = service
    for (let count = 0; count < 1_024; count++) void send(0, { timeoutMs: 12_000 })
    const queued = send(1)
    await world.sleep(500)
    rings[1].setWithdrawn(true)
    await world.sleep(6_000)
    t.same(moved(service), [1])
    rings[1].setWithdrawn(false)
    t.equal(await queued, 'ok')
    await world.sleep(20_000)
    t.equal(runs.length, 1_025, 'the first owner does not receive the request after its return')
  })
})

t.test('a request that hangs each owner reaches two members', async (t) => {
  const hang = ({ rings }: Service, node: number) => rings[node].setWithdrawn(true) && NEVER
  await withService(hang, async ({ runs, send }) => {
    t.equal(await send(0, { idempotent: true }), 'CALL_LOST')
    t.equal(runs.length, 2)
  })
})

for (const hangMs of [1_000, 12_000]) {
  t.test(`an owner that resumes after ${hangMs} ms completes its request`, async (t) => {
    const hang = async ({ world, rings }: Service, node: number): Promise<void> => {
      rings[node].setWithdrawn(true)
      await world.sleep(hangMs)
      rings[node].setWithdrawn(false)
    }
    await withService(hang, async ({ runs, send }) => {
      t.equal(await send(0, { idempotent: true, timeoutMs: hangMs + 500 }), 'ok')
      t.equal(runs.length, 2)
    })
  })
}

t.test('an ordinary handoff does not repeat a request that outlasts drainMs', async (t) => {
  await withService(
    ({ world }) => world.sleep(8_000),
    async ({ world, rings, runs, send }) => {
      const sent = send(0, { idempotent: true })
      await world.sleep(100)
      await rings[1].leave()
      t.same([await sent, runs], ['ok', [[1, 0]]])
    },
  )
})
