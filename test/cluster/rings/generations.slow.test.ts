import t from 'tap'
import type { Cluster, ClusterRing, ClusterRingOptions, GyreError } from '../../../lib/index.js'
import { simulate, type SimulatedWorld } from '../../../sim/index.js'

// Tests how the options of a running ring are changed in a rolling deploy.

const OLD: ClusterRingOptions = { slots: 64 }
const NEW: ClusterRingOptions = { slots: 256, replicas: 2, loadBound: 1.1, generation: 1 }

interface Service {
  readonly clusters: Cluster[]
  readonly rings: ClusterRing[]
  /** The keys that are being handled, each with the member that handles it. */
  readonly busy: Map<string, string>
  readonly doubles: string[]
  start(index: number, options: ClusterRingOptions): Promise<void>
}

function service(world: SimulatedWorld): Service {
  const [clusters, rings]: [Cluster[], ClusterRing[]] = [[], []]
  const [busy, doubles] = [new Map<string, string>(), [] as string[]]
  const start = async (index: number, options: ClusterRingOptions): Promise<void> => {
    const cluster = await world.join(index)
    const ring = cluster.ring('jobs', options)
    ring.handle('do', async ({ key }) => {
      const name = String(key)
      const other = busy.get(name)
      if (other !== undefined && other !== cluster.id)
        doubles.push(`${name}: ${other}, ${cluster.id}`)
      busy.set(name, cluster.id)
      await world.sleep(5)
      busy.delete(name)
      return Buffer.from(cluster.id)
    })
    clusters[index] = cluster
    rings[index] = ring
  }
  return { clusters, rings, busy, doubles, start }
}

/** Simulates clients that send requests to all members until they are stopped. */
class Clients {
  readonly failed: string[] = []
  handled = 0
  longestMs = 0
  private goesOn = true
  private readonly all: Promise<void[]>

  constructor(world: SimulatedWorld, rings: readonly ClusterRing[]) {
    const ask = async (client: number): Promise<void> => {
      for (let i = client; this.goesOn; i++) {
        const [ring, since] = [rings[i % 4], world.now]
        const call = ring.forward('do', `key ${client}`, Buffer.of(1), { timeoutMs: 20_000 })
        await call.then(
          () => this.handled++,
          // Ignore failures on a member that has just left, because a real client would try another
          // member.
          ({ code }: GyreError) => void (ring.closed || this.failed.push(code)),
        )
        this.longestMs = Math.max(this.longestMs, world.now - since)
        await world.sleep(20)
      }
    }
    this.all = Promise.all(Array.from({ length: 8 }, (_, client) => ask(client)))
  }

  async end(): Promise<void> {
    this.goesOn = false
    await this.all
  }
}

/** Starts two members with their own ring options, and waits until all slots have owners. */
async function pair(
  world: SimulatedWorld,
  first: ClusterRingOptions,
  second: ClusterRingOptions,
): Promise<Service> {
  const made = service(world)
  await made.start(0, first)
  await made.start(1, second)
  await Promise.all(made.rings.map((ring) => ring.settled()))
  return made
}

const voters = ['node-0', 'node-1', 'node-2']
for (const [options, pauseMs] of [
  [{}, 1_000],
  // Each voter restart can cause a delay of 3 s, and one request can be affected by two restarts.
  [{ mode: 'majority', voters }, 7_000],
] as const) {
  const mode = 'mode' in options ? options.mode : 'available'
  t.test(`a rolling deploy changes the options of a ring: ${mode}`, async (t) => {
    await simulate({ nodes: 4, seed: 3 }, async (world) => {
      const { clusters, rings, doubles, start } = service(world)
      for (let i = 0; i < 4; i++) await start(i, { ...OLD, ...options })
      await Promise.all(rings.map((ring) => ring.settled()))
      const clients = new Clients(world, rings)
      const loops = new Set<number>()
      for (let i = 0; i < 4; i++) {
        t.equal(rings[i].slots, 64, 'the old options apply until all members have the new ones')
        await clusters[i].leave()
        await start(i, { ...NEW, ...options })
        if (i === 2) {
          rings[2].each(({ slot, signal }) => {
            loops.add(slot)
            signal.addEventListener('abort', () => loops.delete(slot))
          })
        }
        await rings[i].settled()
      }
      await world.until(() => rings.every((ring) => ring.slots === 256), 10_000)
      await Promise.all(rings.map((ring) => ring.settled()))
      t.match(rings[0].status, { generation: 1, next: '' })
      t.equal(new Set(rings.flatMap(({ owned }) => owned)).size, 256)
      t.same(loops, new Set(rings[2].owned), 'workers run for the new slots')
      await clients.end()
      t.same([clients.failed, doubles], [[], []])
      const { handled, longestMs } = clients
      t.ok(handled > 500 && longestMs < pauseMs, `${handled} requests, the longest ${longestMs} ms`)
    })
  })
}

t.test(
  'a request that is running during the change is handled once and gets its response',
  async (t) => {
    await simulate({ nodes: 2, seed: 4 }, async (world) => {
      const options = [
        { ...OLD, drainMs: 500 },
        { ...NEW, drainMs: 500 },
      ] as const
      const { clusters, rings } = await pair(world, ...options)
      const [, ring] = rings
      let begun = 0
      ring.handle('slow', async () => {
        begun++
        await world.sleep(3_000)
        return Buffer.from('done')
      })
      const key = Array.from({ length: 100 }, (_, i) => `${i}`).find((one) => ring.owns(one))
      const asked = ring.forward('slow', key ?? '', Buffer.of(), { timeoutMs: 20_000 })
      await clusters[0].leave()
      await world.until(() => ring.slots === 256, 20_000)
      t.equal(String(await asked), 'done')
      t.equal(begun, 1)
    })
  },
)

t.test('requests wait while one slot delays the change', async (t) => {
  await simulate({ nodes: 2, seed: 4 }, async (world) => {
    const { clusters, rings } = await pair(world, OLD, NEW)
    const [, ring] = rings
    const long = ring.runSlot(ring.owned[0], () => world.sleep(3_000))
    await clusters[0].leave()
    const asked: Promise<unknown>[] = []
    for (let i = 0; i < 400; i++) {
      asked.push(ring.forward('do', `key ${i}`, Buffer.of(1)))
      await world.sleep(10)
    }
    await Promise.all([long, ...asked])
    t.equal(ring.slots, 256)
  })
})

t.test('a member that joins with the options of an earlier generation is rejected', async (t) => {
  await simulate({ nodes: 3, seed: 4 }, async (world) => {
    const { clusters, rings } = await pair(world, NEW, NEW)
    const [late] = [await world.join(2)]
    t.throws(() => late.ring('jobs', OLD), {
      code: 'RING_MISMATCH',
      message:
        /"jobs" has the options \(slots 64\) here but \(generation 1, slots 256, .*\) on "node-0"/,
    })
    t.equal(clusters[0].ring('jobs', { slots: 256 }), rings[0])
  })
})

t.test('members that were partitioned during the change catch up with it', async (t) => {
  await simulate({ nodes: 4, seed: 5 }, async (world) => {
    const { clusters, rings, start } = service(world)
    for (let i = 0; i < 4; i++) await start(i, OLD)
    for (const i of [0, 1]) {
      await clusters[i].leave()
      await start(i, NEW)
    }
    await Promise.all(rings.map((ring) => ring.settled()))
    const heal = world.partition([[0], [1, 2, 3]])
    await world.until(() => rings[0].slots === 256, 60_000)
    t.equal(rings[1].slots, 64)
    heal()
    await world.until(() => rings[1].slots === 256, 60_000)
    // The members that have only the old options are rejected.
    await world.until(() => rings[2].closed && rings[3].closed, 60_000)
    await Promise.all([rings[0].settled(), rings[1].settled()])
  })
})

t.test('a ring can be closed while its options are changing', async (t) => {
  const majority = { mode: 'majority', voters: ['node-0', 'node-1'] } as const
  for (const [old, next, runMs, afterMs] of [
    [OLD, NEW, 3_000, 100],
    // The voters wait until the leases that they granted have expired.
    [
      { ...OLD, ...majority },
      { ...NEW, ...majority, stopAfterMs: 1_000, takeAfterMs: 1_200 },
      0,
      500,
    ],
  ] as const) {
    await simulate({ nodes: 2, seed: 7 }, async (world) => {
      const { clusters, rings, start } = service(world)
      await start(0, old)
      await start(1, next)
      await Promise.all(rings.map((ring) => ring.settled()))
      rings[1].runSlot(rings[1].owned[0], () => world.sleep(runMs)).catch(() => {})
      await clusters[0].leave()
      await world.sleep(afterMs)
      t.equal(rings[1].slots, 64, `the options have not changed after ${afterMs} ms`)
      await clusters[1].close()
      await world.sleep(10_000)
      t.same([rings[1].closed, rings[1].slots], [true, 64])
    })
  }
})

t.test('a new generation that is incompatible with the current options is rejected', async (t) => {
  await simulate({ nodes: 2, seed: 6 }, async (world) => {
    const { leases } = world.node(0).store
    const { start, clusters } = service(world)
    await start(0, { slots: 16, mode: 'lease', leases })
    const b = await world.join(1)
    const change = { code: 'RING_MISMATCH' }
    t.throws(() => b.ring('jobs', { slots: 32, mode: 'lease', leases, generation: 1 }), change)
    t.throws(() => b.ring('jobs', { slots: 16, generation: 1 }), change)
    await clusters[0].leave()
  })
})

t.test('a ring that starts without waiting for a silent member reports a fault', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.join(0)
    const told: string[] = []
    cluster.on('fault', ({ code, message }) => void told.push(`${code}: ${message}`))
    const { ringInstance } = cluster.ring('jobs') as never as {
      ringInstance: { ownershipDriver: { bootstrappedWithout(ids: readonly string[]): void } }
    }
    ringInstance.ownershipDriver.bootstrappedWithout(['node-7'])
    await world.sleep(1)
    t.match(told, [/^MEMBER_SILENT: ring "jobs" started without waiting for "node-7", because /])
  })
})
