import t from 'tap'
import type { VoterMemory } from '../../../../lib/rings/ownership/index.js'
import { encodeUserPacket } from '../../../../lib/wire/index.js'
import { SimulatedRing } from '../../../../sim/world/rings/simulated-ring.js'
import { VoterDisk } from '../../../../sim/world/rings/voter-disk.js'
import { VoterDiskWriter } from '../../../../sim/world/rings/voter-disk-writer.js'
import { PlacementCheck } from '../../../../sim/checks/rings/placement-check.js'
import { RingInvariantCheck } from '../../../../sim/checks/rings/ring-invariant-check.js'
import { DEFAULT_RING, type RingPlan } from '../../../../sim/plans/ring-plan.js'
import { whyNotConverged } from '../../../../sim/checks/rings/ring-convergence.js'
import * as Rules from '../../../../sim/network/rules.js'
import { readScenario } from '../../../../sim/scenarios/scenario-file.js'
import { World } from '../../../../sim/world/world.js'

// Tests of rings on simulated nodes, which run the production ownership code and protocol engines
// under faults.

// The ring scenarios run in scenarios.test.ts, and with many seeds in test/self-tests/tests/exhaustive/ownership-search.release.slow.test.ts.

t.test('the ring section of a scenario file is parsed and validated', async (t) => {
  const { plan } = readScenario('ring: { mode: lease, slots: 16, replicas: 3 }', 'x.yaml')
  t.same(plan.ring, { ...DEFAULT_RING, mode: 'lease', slots: 16, replicas: 3 })
  const times = readScenario('ring: { stopAfter: 1s, takeAfter: 2s }', 'x.yaml').plan.ring
  t.match(times, { stopAfterMs: 1_000, takeAfterMs: 2_000, mode: 'available' })
  t.throws(() => readScenario('ring: { slots: 100 }', 'x.yaml'), {
    message: /x.yaml:1:16: slots: expected a power of two, such as 64 or 128, got 100/,
  })
})

function settled(nodes: number, ring: Partial<RingPlan> = {}): SimulatedRing {
  const owners = new SimulatedRing(new World({ nodes, seed: 5 }), {
    ...DEFAULT_RING,
    slots: 16,
    ...ring,
  })
  owners.world.run(8_000)
  return owners
}

t.test('with more than 20 voters, each slot is decided by a subset of five', async (t) => {
  const owners = settled(22, { mode: 'majority' })
  t.equal(whyNotConverged(owners), undefined)
  t.equal(owners.node(0)?.ownership.voterConfig?.votersOf(3)[0].length, 5)
  owners.node(0)?.receive(1, Uint8Array.of(255))
  owners.node(0)?.post('a stranger', Uint8Array.of(1))
  const slots = [99]
  const bytes = encodeUserPacket({
    ring: { name: 'ring', message: { kind: 'prepare', move: 1, slots } },
  })
  owners.node(0)?.receive(1, bytes)
  owners.world.run(10)
  t.equal(whyNotConverged(owners), undefined, 'a slot outside the ring is ignored')
})

t.test('a member does not have to open the ring', async (t) => {
  const owners = settled(4, { participants: [0, 1, 2] })
  t.equal(whyNotConverged(owners), undefined)
  t.equal(owners.node(3), undefined)
  t.same(owners.node(0)?.ringMembers.participants.length, 3)
  const voters = settled(3, { participants: [1, 2], mode: 'majority' })
  t.same(voters.node(1)?.ownership.voterConfig?.voters.ids, ['node-1', 'node-2'])
  const { plan } = readScenario('nodes: 5\nring: { participants: 0..3 }', 'x.yaml')
  t.same(plan.ring?.participants, [0, 1, 2, 3])
})

t.test(
  'the fallback path uses a direct TCP connection or a relay that reaches both members',
  async (t) => {
    /** Returns how many times a message from node 0 arrives at node 1. */
    const arrivals = (nodes: number, spoil: (world: World) => void): number => {
      const owners = settled(nodes)
      const { world } = owners
      let heard = 0
      world.process(1).onMessage = () => void heard++
      spoil(world)
      owners.node(0)?.sendViaFallback('node-1', Uint8Array.of(255))
      world.run(10)
      return heard
    }
    const links = { from: [0], to: [1], ways: 'both' } as const
    const apart = (world: World) => world.network.add(Rules.cut({ from: [0], to: [1] }))
    t.equal(
      arrivals(2, ({ network }) => network.add(Rules.blockUdp(links))),
      1,
    )
    t.equal(
      arrivals(2, ({ network }) => network.add(Rules.blockTcp(links, 'lost'))),
      0,
    )
    t.equal(
      arrivals(2, (world) => world.refuse(1)),
      1,
      'the other side opens the connection',
    )
    t.equal(arrivals(2, apart), 0)
    t.equal(arrivals(3, apart), 1)
    const stalled = (world: World): void => {
      apart(world)
      world.stall(2, 1_000)
    }
    t.equal(arrivals(3, stalled), 0, 'a stalled relay forwards nothing')
    t.equal(
      arrivals(3, (world) => world.crash(1)),
      0,
    )
    t.equal(
      arrivals(2, ({ network }) => network.add(Rules.lose(1))),
      0,
    )
  },
)

// oxlint-disable-next-line typescript/no-explicit-any -- what is spoilt here is private
const inside = (of: unknown): any => of
const partsOf = (owner: ReturnType<SimulatedRing['node']>): any => {
  return inside(owner?.ownership).components
}

t.test('the convergence check explains why a ring has not converged', async (t) => {
  const spoil: [(owners: SimulatedRing) => void, RegExp][] = [
    [
      (o) => partsOf(o.node(0)).outgoing.plan(first(o, 0), 'node-1'),
      /handoffs are still in progress/,
    ],
    [(o) => partsOf(o.node(0)).held.delete(first(o, 0)), /has 0 owners/],
    [
      (o) => o.node(1)?.ownership.claims.merge(first(o, 0), 'node-2', 2n ** 62n),
      /does not know the owner/,
    ],
    [
      (o) => {
        const [slot] = [first(o, 0)]
        const { held } = partsOf(o.node(0))
        partsOf(o.node(1)).held.set(slot, held.get(slot))
        held.delete(slot)
      },
      /is owned by "node-1", but the placement assigns it to "node-0"/,
    ],
  ]
  for (const [how, expected] of spoil) {
    const owners = settled(3)
    t.equal(whyNotConverged(owners), undefined)
    how(owners)
    if (String(expected).includes('handoffs')) partsOf(owners.node(0)).sender.start(1e9)
    t.match(whyNotConverged(owners), expected)
  }
})

t.test('the placement check detects a member with a wrong minority flag', async (t) => {
  const owners = settled(3, { mode: 'majority' })
  const found: string[] = []
  const check = new PlacementCheck(
    owners,
    (name, observer) => void found.push(`${name} ${observer}`),
  )
  check.second()
  inside(owners.node(1)?.ringMembers).minority = true
  check.second()
  t.same(found, [], 'a flag that has only just become wrong is tolerated')
  check.second()
  t.same(found, ['R17 1'])
})

function first(owners: SimulatedRing, node: number): number {
  const [slot] = owners.node(node)?.ownership.heldSlots.keys() ?? []
  return slot as number
}

t.test('a ring without a quorum of voters has no owners and is treated as converged', async (t) => {
  const owners = settled(3, { mode: 'majority' })
  t.equal(whyNotConverged(owners), undefined)
  owners.world.kill(1)
  owners.world.kill(2)
  owners.world.run(20_000)
  t.equal(owners.node(0)?.ownership.heldSlots.size, 0)
  t.equal(whyNotConverged(owners), undefined)
  owners.world.kill(0)
  t.equal(
    whyNotConverged(owners),
    undefined,
    'the ring is still treated as converged after another member is killed',
  )
})

t.test('the ring check measures how long slots have no owner or two owners', async (t) => {
  const owners = settled(6)
  const judge = new RingInvariantCheck(owners, () => {}, false)
  owners.observe(judge)
  owners.world.kill(2)
  owners.world.run(5_000)
  judge.second()
  judge.end()
  t.equal(judge.figures.dualMs, 0)
  const spans = ['unownedMs', 'unownedMaxMs', 'dualMs', 'dualMaxMs']
  t.match(Object.keys(judge.figures), spans)
  t.notOk('inFlightMaxMs' in judge.figures, 'no slot was handed off')
})

t.test('a member outside the ring exceeds the load bound with any load', async (t) => {
  const owners = settled(2)
  const found: string[] = []
  owners.node(0)!.ring.unpinnedOwnerOfSlot = () => 'stranger'
  new PlacementCheck(owners, (check) => void found.push(check)).second()
  t.same(found, ['R5', 'R1'], 'the other node also disagrees')
})

t.test('a process opens the ring only after it has joined the cluster', async (t) => {
  const owners = new SimulatedRing(new World({ nodes: 3, start: 'empty' }), {
    ...DEFAULT_RING,
    slots: 16,
  })
  const { world } = owners
  world.boot(0)
  world.run(1_000)
  world.boot(1, 2)
  world.run(5)
  t.equal(owners.node(1), undefined)
  world.crash(1)
  world.run(1_000)
  t.equal(owners.node(1), undefined)
  t.equal(owners.all().length, 1)
})

t.test('a power failure discards the voter state that was not synced', async (t) => {
  const steps: (() => void)[] = []
  const runtime = {
    randomFraction: () => 0.5,
    after: (_ms: number, step: () => void) => (steps.push(step), () => {}),
  }
  const disk = new VoterDisk()
  const writer = new VoterDiskWriter(disk, runtime)
  const memory = (ceiling: bigint): VoterMemory => {
    const voters = { epoch: 0, ids: ['a'], next: [] }
    return { voters, ceiling, promised: 0n, accepted: { ballot: 0n, next: [] } }
  }
  const kept: string[] = []
  writer.remember(memory(1n))
  writer.whenPersisted(() => {
    kept.push('first')
    writer.whenPersisted(() => kept.push('third'))
  })
  writer.remember(memory(2n))
  writer.whenPersisted(() => kept.push('second'))
  steps.shift()?.()
  t.same([disk.found?.ceiling, disk.synced, kept], [1n, undefined, []])
  steps.shift()?.()
  t.same([disk.synced?.ceiling, kept, writer.isUnwritten], [1n, ['first'], true])
  steps.shift()?.()
  t.equal(
    new VoterDiskWriter(disk, runtime).isUnwritten,
    true,
    'the next process finds state that is not yet persisted',
  )
  t.equal(disk.found?.ceiling, 2n)
  disk.losePower()
  t.equal(disk.found?.ceiling, 1n)
  steps.shift()?.()
  t.same([kept, writer.isUnwritten], [['first', 'second', 'third'], false])
})
