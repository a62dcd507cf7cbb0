import t from 'tap'
import type {
  StateTransferHooks,
  Cluster,
  ClusterRing,
  ClusterRingOptions,
} from '../../../../lib/cluster/index.js'
import { simulate, type SimulatedWorld, type SimulateOptions } from '../../../../sim/index.js'
import {
  digestOf,
  SlotStateLedger,
  type Tenure,
} from '../../../../sim/simulate/monitors/slot-state-ledger.js'

// The slot checks accept the losses that gyre cannot avoid, as long as gyre reports them.

const CARRIER: StateTransferHooks = {
  release: () => Buffer.from(crypto.randomUUID()),
  acquire: () => {},
}

/**
 * Applies a change to members that all have state transfer hooks, and describes which slots were
 * reported as lost.
 */
function lostBy(
  change: (world: SimulatedWorld, clusters: Cluster[], removers: (() => void)[]) => unknown,
  options: Partial<SimulateOptions> & { ring?: ClusterRingOptions } = {},
  prepare: (ring: ClusterRing) => StateTransferHooks = () => CARRIER,
  leaveMs = 25_000,
): Promise<string> {
  const { ring: ringOptions, ...rest } = options
  return simulate({ nodes: 2, slotChecks: true, ...rest }, async (world) => {
    const clusters = await world.joinAll({ leaveMs })
    const lost = new Set<number>()
    const rings = clusters.map((cluster) => {
      cluster.on('fault', ({ code, slots }) => {
        if (code === 'STATE_LOST') for (const slot of slots!) lost.add(slot)
      })
      cluster.ring('other', { slots: 1, drainMs: 200 })
      return cluster.ring('carts', { slots: 4, drainMs: 200, ...ringOptions })
    })
    const removers = rings.map((ring) => ring.carry(prepare(ring)))
    await Promise.all(rings.map((ring) => ring.settled()))
    const ofLast = String(rings.at(-1)!.owned)
    await change(world, clusters, removers)
    await world.checkLeaks()
    if (lost.size === 0) return 'none'
    if (lost.size === 4) return 'all'
    return String([...lost].toSorted()) === ofLast ? 'last member' : String([...lost])
  })
}

const leaveAll = (_: unknown, all: Cluster[]): unknown => Promise.all(all.map((one) => one.leave()))
const leaveLast = (_: unknown, all: Cluster[]): unknown => all.at(-1)!.leave()

t.test('a crash, or a leave without a successor, may lose state', async (t) => {
  t.equal(await lostBy((world) => world.kill(1)), 'last member')
  t.equal(await lostBy(leaveAll), 'all')
})

t.test('a network rule excuses a loss, and a short delay causes none', async (t) => {
  const faults = [{ kind: 'delay', atMs: 0 }] as const
  t.equal(await lostBy(leaveLast, { faults }), 'none')
  const cutAndKill = (world: SimulatedWorld): void => {
    world.lose(0.01)()
    world.kill(1)
  }
  t.equal(await lostBy(cutAndKill), 'last member')
})

t.test(
  'a state that is released without an earlier successful acquire must still arrive',
  async (t) => {
    const ledger = new SlotStateLedger()
    const tenure: Tenure = { index: 0, reason: 'join', fromMs: 0 }
    ledger.begin(tenure, 0)
    ledger.pack(tenure, 10)(Buffer.from('cart'))
    ledger.end(tenure, 15)
    ledger.begin({ index: 1, reason: 'moved', fromMs: 15 }, 15)
    t.match(ledger.losses(20), [{ isReported: false }])
  },
)

t.test('no loss is reported if a finalize hook succeeds at shutdown', async (t) => {
  const saves = (ring: ClusterRing): StateTransferHooks => {
    ring.finalize(() => {})
    return CARRIER
  }
  t.equal(await lostBy(leaveAll, { nodes: 1 }, saves), 'none')
})

t.test('closing a ring is a planned change', async (t) => {
  t.equal(
    await lostBy((_, [, second]) => second.ring('carts', { slots: 4, drainMs: 200 }).leave()),
    'none',
  )
})

t.test('a hook that throws or exceeds drainMs may lose its slot', async (t) => {
  for (const how of ['throw', 'hang']) {
    const given = { how, callbacks: 'release' }
    const faults = [{ kind: 'misbehave', atMs: 0, nodes: [1], with: given }] as const
    t.equal(await lostBy(leaveLast, { faults }), 'last member', how)
  }
})

t.test('a successor without state transfer hooks may lose state', async (t) => {
  const lost = await lostBy(async (world, clusters, [removeFirst]) => {
    removeFirst()
    await world.sleep(1_000)
    await leaveLast(world, clusters)
  })
  t.equal(lost, 'last member')
})

t.test('a leave that exceeds leaveMs may lose state', async (t) => {
  const given = { how: 'slow', callbacks: 'release', ms: 150 }
  const faults = [{ kind: 'misbehave', atMs: 0, nodes: [1], with: given }] as const
  t.equal(await lostBy(leaveLast, { faults }, undefined, 100), 'last member')
})

t.test('state may be lost when half of the voters leave', async (t) => {
  await t.resolves(lostBy(leaveLast, { ring: { mode: 'majority', voters: ['node-0', 'node-1'] } }))
})

t.test('a slot whose handoff is cancelled must be reopened with its released state', async (t) => {
  const lossesAfter = (digest: string | undefined): string[] => {
    const ledger = new SlotStateLedger()
    const tenure: Tenure = { index: 0, reason: 'join', fromMs: 0 }
    ledger.begin(tenure, 0)
    ledger.open(tenure, undefined)
    const packed = ledger.pack(tenure, 10)
    packed(Buffer.from('cart'))
    t.same(ledger.losses(20), [], 'a packed state may wait for its handoff')
    ledger.open(tenure, digest)
    return ledger.losses(20).map(({ what }) => what)
  }
  t.same(lossesAfter(digestOf(Buffer.from('cart'))), [])
  t.same(lossesAfter(undefined), [
    'the slot state that node 0 held at 10 ms never reached any owner',
  ])
})

t.test('a second acquire overwrites the state that its owner holds', async (t) => {
  const ledger = new SlotStateLedger()
  const tenure: Tenure = { index: 0, reason: 'join', fromMs: 0 }
  ledger.begin(tenure, 0)
  ledger.open(tenure, undefined)
  ledger.open(tenure, undefined)
  t.match(ledger.losses(20), [{ isReported: false, isAvoidable: true }])
})

t.test('a new owner that never knew the previous owner need not report a loss', async (t) => {
  const ledger = new SlotStateLedger()
  const first: Tenure = { index: 0, reason: 'join', fromMs: 0 }
  ledger.begin(first, 0)
  ledger.open(first, undefined)
  ledger.begin({ index: 1, reason: 'join', fromMs: 5 }, 5)
  t.same(ledger.losses(20), [])
})
