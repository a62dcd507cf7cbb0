import t, { type Test } from 'tap'
import type { StateTransferHooks, Cluster } from '../../../../lib/cluster/index.js'
import { ClusterRing } from '../../../../lib/cluster/rings/cluster-ring.js'
import { simulate, type SimulatedWorld, type SimulateOptions } from '../../../../sim/index.js'

// Each test proves that a check can fail. The checks wrap the methods of `ClusterRing`, and each
// test injects a bug into the underlying methods.

const RING = { slots: 8, drainMs: 200 }

/** Replaces a method of all rings for the duration of a test. */
function plant<Name extends 'carry' | 'each' | 'run'>(
  t: Test,
  name: Name,
  bug: (ring: ClusterRing, real: ClusterRing[Name], ...args: never[]) => unknown,
): void {
  const real = ClusterRing.prototype[name] as (...args: unknown[]) => unknown
  const methods = ClusterRing.prototype as unknown as Record<string, unknown>
  methods[name] = function (this: ClusterRing, ...args: never[]) {
    return bug(this, real.bind(this) as ClusterRing[Name], ...args)
  }
  t.teardown(() => void (methods[name] = real))
}

/** Injects a bug into the way gyre calls the state transfer hooks. */
function plantInCarrier(
  t: Test,
  bug: (real: StateTransferHooks, ring: ClusterRing) => object,
): void {
  plant(t, 'carry', (ring, carry, real: StateTransferHooks) =>
    carry({ ...real, ...bug(real, ring) }),
  )
}

function open(cluster: Cluster): ClusterRing {
  const ring = cluster.ring('carts', RING)
  ring.carry({ release: () => Buffer.from(crypto.randomUUID()), acquire: () => {} })
  ring.each(() => {})
  return ring
}

/** Starts two members, applies a change, and waits for the final result of all slot checks. */
function run(
  change: (world: SimulatedWorld, clusters: Cluster[]) => unknown,
  options: Partial<SimulateOptions> = {},
): Promise<void> {
  return simulate({ nodes: 2, slotChecks: true, ...options }, async (world) => {
    const clusters = await world.joinAll()
    await Promise.all(clusters.map((cluster) => open(cluster).settled()))
    await world.sleep(1_000)
    await change(world, clusters)
    await world.checkLeaks()
  })
}

const leave = (_: SimulatedWorld, [, second]: Cluster[]): Promise<void> => second.leave()
const dropsState = (real: StateTransferHooks): Partial<StateTransferHooks> => ({
  acquire: (own) => real.acquire(own, undefined),
})

t.test('a graceful leave passes all slot checks', async (t) => {
  await t.resolves(run(leave))
})

t.test('R21 finds a state that a planned handoff drops', async (t) => {
  plantInCarrier(t, dropsState)
  await t.rejects(run(leave), { code: 'UNSAFE', message: /^R21 .*ring "carts".*never reached/ })
})

t.test('R20 finds an unreported loss after an unplanned fault', async (t) => {
  plantInCarrier(t, dropsState)
  const unplanned: Partial<SimulateOptions>[] = [
    { network: { loss: 0.001 } },
    { faults: [{ kind: 'delay', atMs: 0, forMs: 1, with: { ms: 51 } }] },
    { faults: [{ kind: 'stall', atMs: 0, forMs: 1, nodes: [0] }] },
  ]
  for (const options of unplanned) {
    await t.rejects(run(leave, options), { message: /^R20 .*was not reported/ })
  }
})

t.test('R20 finds a state that arrives twice', async (t) => {
  plantInCarrier(t, (real) => ({
    acquire: (...args: Parameters<StateTransferHooks['acquire']>) => {
      real.acquire(...args)
      real.acquire(...args)
    },
  }))
  await t.rejects(run(leave), { message: /^R20 .*the same transferred state twice/ })
})

t.test('R22 finds a worker that is never started', async (t) => {
  plant(t, 'each', () => () => {})
  await t.rejects(run(leave), { message: /^R22 .*no worker has run/ })
})

t.test('R23 finds a state that is kept after its transfer', async (t) => {
  plantInCarrier(t, (real, ring) => ({
    acquire: (...[own, state]: Parameters<StateTransferHooks['acquire']>) => {
      if (state !== undefined) Object.assign(ring, { kept: new Map([[own.slot, state]]) })
      return real.acquire(own, state)
    },
  }))
  await t.rejects(run(leave), { message: /^R23 .*still held in ring\.kept\[\]/ })
})

t.test('R23 finds a state that is released without a handoff', async (t) => {
  plantInCarrier(t, (real) => ({
    acquire: (...args: Parameters<StateTransferHooks['acquire']>) => {
      real.acquire(...args)
      real.release(args[0])
    },
  }))
  await t.rejects(
    run(() => {}),
    { message: /^R23 .*was released but never acquired/ },
  )
})

t.test('R23 finds a run that stays in the queue', async (t) => {
  plant(t, 'run', () => new Promise(() => {}))
  const queued = run((_, [first]) => void first.ring('carts', RING).run('key', () => {}))
  await t.rejects(queued, { message: /^R23 .*1 tasks or requests are still queued/ })
})

t.test('R23 finds connections that stay open', async (t) => {
  const leaking = run(async (world, [, second]) => {
    const guest = world.processAt(1)
    await second.leave()
    // Register a fake connection that has no peer. A real peer would close the connection, because
    // nothing is sent on it.
    guest.ends.add({} as never)
  })
  await t.rejects(leaking, {
    message: /^R23 .*1 connections are open, but the limit is 0/,
  })
})

t.test('R24 finds a hook that is called while it still runs', async (t) => {
  plantInCarrier(t, (real) => ({
    acquire: (...args: Parameters<StateTransferHooks['acquire']>) => {
      return Promise.all([real.acquire(...args), real.acquire(...args)])
    },
  }))
  const faults = [{ kind: 'misbehave', atMs: 0, nodes: [0, 1], with: { how: 'slow' } }] as const
  await t.rejects(run(leave, { faults }), { message: /^R24 .*acquire was called while/ })
})

t.test('checkLeaks names the option that it needs', async (t) => {
  await t.rejects(run(leave, { slotChecks: false }), { code: 'USAGE', message: /slotChecks: true/ })
})
