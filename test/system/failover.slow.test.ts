import t from 'tap'
import type { ClusterOptions, ClusterRing } from '../../lib/index.js'
import { run, simulate, type Fault } from '../../sim/index.js'
import { EMPTY_PLAN, type Plan } from '../../sim/plans/plan.js'
import { others } from '../../sim/plans/plan.js'
import { DEFAULT_RING } from '../../sim/plans/ring-plan.js'
import { StatefulMember } from '../cluster/rings/stateful-members.js'
import { rounds } from '../support/rounds.js'
import { bridge } from '../support/bridge.js'

// Tests failure detection and failover in the deployments that are the hardest for each of them.

const REGIONS = { sites: 3, siteLatency: { kind: 'uniform', minMs: 68, maxMs: 82 } } as const

/** Returns the violations of a run that must meet the timing guarantees. */
function violationsOf(changes: Partial<Plan>, seed: number): string[] {
  const plan = { ...EMPTY_PLAN, checksTiming: true, ...changes }
  return run(plan, seed, { expect: { falseDeaths: 0 } }).violations.map(({ what }) => what)
}

t.test('a failover between zones waits for only one lease period', async (t) => {
  const members = others(6, []).map((node) => ({ zone: `zone-${node % 3}` }))
  // The votes are split if the lease expires just as the target would replace the heir.
  for (let takeAfterMs = 2_400; takeAfterMs <= 3_100; takeAfterMs += 50) {
    const ring = {
      ...DEFAULT_RING,
      mode: 'majority',
      voters: [0, 1, 2],
      slots: 16,
      takeAfterMs,
    } as const
    const faults = [{ kind: 'kill', atMs: 7_000, nodes: [1] }] as const
    const plan = { nodes: 6, network: REGIONS, members, ring, faults, durationMs: 12_000 }
    t.same(violationsOf(plan, takeAfterMs), [], `takeAfterMs ${takeAfterMs}`)
  }
})

t.test('healthy owners keep short leases when a voter dies', async (t) => {
  for (const [profile, stopAfterMs] of [
    ['local', 100],
    ['lan', 200],
    ['wan', 600],
  ] as const) {
    const timings = { stopAfterMs, takeAfterMs: 1.5 * stopAfterMs }
    const ring = { ...DEFAULT_RING, mode: 'majority', slots: 16, ...timings } as const
    const faults = [{ kind: 'kill', atMs: 30 * stopAfterMs, nodes: [2] }] as const
    t.same(violationsOf({ nodes: 3, profile, ring, faults, durationMs: 50 * stopAfterMs }, 1), [])
  }
})

t.test('a cycle of one-way cuts with late timers causes no false death', async (t) => {
  const groups = [[0, 3], [1], [2]]
  const faults: Fault[] = [
    { kind: 'jitter', atMs: 0, nodes: others(4, []), with: { ms: 50 } },
    ...groups.map((from, i): Fault => ({
      kind: 'cut',
      atMs: 10_000,
      from,
      to: groups[(i + 1) % 3],
    })),
  ]
  for (let seed = 1; seed <= rounds(200); seed++) {
    t.same(violationsOf({ nodes: 4, faults, durationMs: 70_000 }, seed), [], `seed ${seed}`)
  }
})

t.test('slow peers do not delay the detection of another member', async (t) => {
  const distant = { sites: 24, siteLatency: { kind: 'constant', ms: 25 } } as const
  for (const [network, limitMs] of [
    [{}, 400],
    [distant, 600],
  ] as const) {
    for (const slow of [[22], [21, 22]]) {
      const delay = { kind: 'delay', atMs: 3_000, with: { ms: 400 } } as const
      const faults: Fault[] = [
        { ...delay, from: slow, to: others(24, slow) },
        { ...delay, from: others(24, slow), to: slow },
        { kind: 'kill', atMs: 8_000, nodes: [5] },
      ]
      const plan = { ...EMPTY_PLAN, nodes: 24, network, faults, durationMs: 11_000 }
      const { seenMs } = run(plan, 1).measures.deaths[0]
      const lastNearMs = seenMs[22 - slow.length]
      t.ok(lastNearMs <= limitMs, `the near members detect the kill after ${lastNearMs} ms`)
    }
  }
})

t.test(
  'timers that are up to 100 ms late add at most 0.7 s to the detection of a lost host',
  async (t) => {
    const medianMs = (ms: number): number => {
      const times = others(9, []).map((seed) => {
        const faults: Fault[] = [
          { kind: 'jitter', atMs: 0, nodes: others(20, []), with: { ms } },
          { kind: 'crash', atMs: 5_000, nodes: [seed] },
        ]
        return run({ ...EMPTY_PLAN, nodes: 20, faults, durationMs: 14_000 }, seed).figures
          .detectionMs
      })
      return times.toSorted((one, other) => one - other)[4]
    }
    const [punctual, late] = [medianMs(0), medianMs(100)]
    t.ok(late < punctual + 700, `${late} ms instead of ${punctual} ms`)
  },
)

t.test('a cycle of one-way cuts does not get a member declared dead', async (t) => {
  const groups = [0, 10, 20].map((first) => others(10, []).map((node) => first + node))
  const faults = groups.map((from, i): Fault => {
    return { kind: 'cut', atMs: 5_000, forMs: 60_000, from, to: groups[(i + 1) % 3] }
  })
  for (let seed = 1; seed <= rounds(20, 2); seed++) {
    t.same(violationsOf({ nodes: 30, faults, durationMs: 66_000 }, seed), [], `seed ${seed}`)
  }
})

t.test('a member that was cut off learns of a leave and of a forgotten member', async (t) => {
  await simulate({ nodes: 5 }, async (world) => {
    const clusters = await world.joinAll()
    world.kill(4)
    await world.sleep(2_000)
    const heal = bridge(world, [[0, 1, 3], [2]])
    await world.sleep(10_000)
    world.node(0).run(() => clusters[0].forget('node-4'))
    await clusters[3].leave()
    await world.sleep(10_000)
    heal()
    await world.sleep(130_000)
    t.same(
      ['node-3', 'node-4'].map((id) => clusters[2].member(id)?.state),
      ['left', 'left'],
    )
  })
})

t.test('seeds that restart together wait for an explicit aloneMs', async (t) => {
  await simulate({ nodes: 5 }, async (world) => {
    const options = { seeds: [0, 1].map((i) => world.node(i).endpoint), aloneMs: 30_000 }
    const open = async (i: number, name = 'jobs') => (await world.join(i, options)).ring(name)
    const rings: ClusterRing[] = []
    for (let i = 0; i < 5; i++) rings.push(await open(i))
    await world.sleep(29_000 - world.now)
    t.same(
      rings.flatMap(({ owned }) => owned),
      [],
      'new peers do not end the wait',
    )
    await world.sleep(5_000)
    for (const i of [0, 1]) world.kill(i)
    await world.sleep(2_000)
    for (const i of [0, 1]) rings[i] = await open(i)
    const conflicts: unknown[] = []
    for (const ring of rings) ring.on('conflict', (conflict) => void conflicts.push(conflict))
    await world.until(() => rings[0].owned.length > 0 && rings[1].owned.length > 0, 20_000)
    await world.sleep(15_000)
    t.same(conflicts, [])
    world.kill(0)
    await world.sleep(2_000)
    const fresh = await open(0, 'new')
    await world.until(() => fresh.owned.length > 0, 2_000)
    t.pass('a member that has joined an old cluster does not wait')
  })
})

t.test('a distant cold start of three members loses no state', async (t) => {
  for (let seed = 1; seed <= 12; seed++) {
    await simulate({ nodes: 3, seed, network: REGIONS }, async (world) => {
      const seeds = [0, 1, 2].map((i) => world.node(i).endpoint)
      const start = async (i: number): Promise<string[]> => {
        await world.sleep(i === 0 ? 0 : 160)
        const cluster = await world.node(i).join({ seeds })
        const member = new StatefulMember(cluster, cluster.ring('jobs', { slots: 64 }))
        const problems: string[] = []
        member.carry()
        member.ring.on('conflict', ({ slot }) => void problems.push(`conflict in slot ${slot}`))
        await world.sleep(5_000)
        return [...problems, ...member.messages]
      }
      t.same((await Promise.all([0, 1, 2].map(start))).flat(), [], `seed ${seed}`)
    })
  }
})

t.test('timings that cannot keep the slots of a healthy owner cause one warning', async (t) => {
  const warningsOf = async (ring: object, network = {}): Promise<string[]> => {
    const warnings: string[] = []
    const warn = (fields: { event?: unknown }, message: string): void => {
      if (fields.event === 'timing') warnings.push(message)
    }
    const logger = { debug() {}, info() {}, error() {}, warn } as ClusterOptions['logger']
    await simulate({ nodes: 3, network, checks: false }, async (world) => {
      const clusters = await Promise.all(
        [0, 1, 2].map((i) => world.join(i, i === 0 ? { logger } : {})),
      )
      for (const cluster of clusters) cluster.ring('jobs', { slots: 8, ...ring })
      await world.sleep(6_000)
    })
    return warnings
  }
  const majority = { mode: 'majority', voters: ['node-0', 'node-1', 'node-2'] }
  t.same(await warningsOf({ ...majority, stopAfterMs: 200 }), [])
  t.same(await warningsOf(majority, REGIONS), [])
  t.same(await warningsOf({ ...majority, stopAfterMs: 100 }), [
    'gyre: ring "jobs" may stop serving its slots on a healthy member, because stopAfterMs is 100 but leases are renewed at most every 100 ms (gossipIntervalMs); set stopAfterMs to at least 188',
  ])
  t.match(await warningsOf({ ...majority, stopAfterMs: 220 }, REGIONS), [
    /a round trip to the voters takes 1\d\d ms/,
  ])
  t.match(await warningsOf({ hangMs: 100 }), [/hangMs is 100 but the ring runs only every 100 ms/])
})
