import type { Term } from '../../../lib/rings/ownership/index.js'
import { SimulatedRing } from '../../../sim/world/rings/simulated-ring.js'
import { RingInvariantCheck } from '../../../sim/checks/rings/ring-invariant-check.js'
import type { SimulatedRingMember } from '../../../sim/world/rings/simulated-ring-member.js'
import { DEFAULT_RING, type RingPlan } from '../../../sim/plans/ring-plan.js'
import { World } from '../../../sim/world/world.js'
import * as E from './experiment.js'

// Measures how long slots have no owner after a crash, and shows how fencing tokens stop stale
// writes.

/** Time allowed for every slot of a new ring to get an owner, in milliseconds. */
const SETTLE_MS = 5_000

/**
 * Creates a cluster with a ring, and runs it for `ms` milliseconds so that every slot has an owner.
 */
function settledRing(
  nodes: number,
  seed: number,
  ring: Partial<RingPlan>,
  ms: number,
): SimulatedRing {
  const world = new World({ nodes, seed })
  const owners = new SimulatedRing(world, { ...DEFAULT_RING, ...ring })
  world.run(ms)
  return owners
}

export const failover: E.Experiment = {
  name: 'failover',
  says: 'measures how long a slot has either no owner or two owners after a member fails',
  source: 'gyre',
  expected:
    'a slot has a new owner within 1 s (p50) and 2 s (p99) after a process is killed, and within 3.5 s (p50) and 5.5 s (p99) after a host fails; no slot ever has two owners',
  takes: { crashes: 40, largest: 64 },
  tiny: { crashes: 3, largest: 8 },
  measure({ crashes, largest }, seed) {
    return (['kill', 'crash'] as const).flatMap((how) => {
      const name = how === 'kill' ? 'process' : 'host'
      const [usual, longest] = how === 'kill' ? [1, 2] : [3.5, 5.5]
      return [8, 16, 64]
        .filter((nodes) => nodes <= largest)
        .flatMap((nodes) => {
          const all = Array.from({ length: crashes }, (_, i) => {
            return failoverOf(nodes, seed + 31 * i, how)
          })
          const unowned = all.flatMap((one) => one.unowned)
          return [
            E.atMost(
              `${name} failure, ${nodes} nodes: median time without an owner (s)`,
              usual,
              E.percentile(unowned, 0.5),
            ),
            E.atMost(
              `${name} failure, ${nodes} nodes: p99 time without an owner (s)`,
              longest,
              E.percentile(unowned, 0.99),
            ),
            E.atMost(
              `${name} failure, ${nodes} nodes: time with two owners, summed over all slots (s)`,
              0,
              E.mean(all.map((one) => one.dual)),
            ),
          ]
        })
    })
  },
}

function failoverOf(
  nodes: number,
  seed: number,
  how: 'kill' | 'crash',
): { unowned: number[]; dual: number } {
  const owners = settledRing(nodes, seed, { slots: 512 }, SETTLE_MS)
  const { world } = owners
  const lost = new Set(owners.node(0)?.ownership.heldSlots.keys())
  const unowned: number[] = []
  const check = new RingInvariantCheck(owners, () => {}, false)
  const diedAt = world.now
  owners.observe(check)
  owners.observe({
    acquired(_node: SimulatedRingMember, slots: readonly number[]) {
      for (const slot of slots) if (lost.delete(slot)) unowned.push((world.now - diedAt) / 1_000)
    },
  })
  world[how](0)
  world.run(30_000)
  check.end()
  // A slot that still has no new owner is counted as unowned for the full 30 s.
  return { unowned: [...unowned, ...[...lost].map(() => 30)], dual: check.figures.dualMs / 1_000 }
}

export const fencing: E.Experiment = {
  name: 'fencing',
  says: 'counts stale writes in "majority" mode when an owner pauses between checking its ownership and writing',
  source: 'Kleppmann 2016, How to do distributed locking',
  expected:
    'a short pause causes no stale writes; a long pause causes stale writes, but fencing rejects all of them',
  takes: { runs: 30 },
  tiny: { runs: 2 },
  measure({ runs }, seed) {
    const all = (pauseMs: number): WriteCounts[] => {
      return Array.from({ length: runs }, (_, i) => countWrites(seed + 17 * i, pauseMs))
    }
    const sum = (of: readonly WriteCounts[], what: keyof WriteCounts): number => {
      return of.reduce((total, one) => total + one[what], 0)
    }
    const { takeAfterMs, stopAfterMs } = DEFAULT_RING
    const within = all((takeAfterMs - stopAfterMs) / 2)
    const beyond = all(6 * takeAfterMs)
    return [
      E.near('short pause: stale writes', 0, sum(within, 'late'), 0),
      E.atLeast('long pause: stale writes without fencing', 1, sum(beyond, 'late')),
      E.near('long pause: stale writes accepted despite fencing', 0, sum(beyond, 'passed'), 0),
      E.ungated('total writes', sum(within, 'all') + sum(beyond, 'all')),
    ]
  },
}

interface WriteCounts {
  readonly all: number
  /**
   * Number of stale writes. A write is stale if its term is lower than that of an earlier write to
   * the same slot.
   */
  readonly late: number
  /** Number of stale writes that the fencing check accepted. It should be zero. */
  readonly passed: number
}

const NODES = 5
const WRITE_EVERY_US = 50_000

/**
 * Runs a cluster in which every owner writes continuously, and counts the writes. Node 0 is paused
 * between its ownership check and its write.
 */
function countWrites(seed: number, pauseMs: number): WriteCounts {
  const owners = settledRing(NODES, seed, { mode: 'majority', slots: 16 }, 2 * SETTLE_MS)
  const { world } = owners
  const highest = new Map<number, Term>()
  const guarded = new Map<number, Term>()
  let [all, late, passed] = [0, 0, 0]
  const write = (slot: number, term: Term): void => {
    all++
    const isLate = term < (highest.get(slot) ?? 0n)
    if (isLate) late++
    else highest.set(slot, term)
    // This is the fencing check that a database would apply, as in `WHERE term <= ?`.
    if ((guarded.get(slot) ?? 0n) > term) return
    guarded.set(slot, term)
    passed += Number(isLate)
  }
  const writeAll = (): void => {
    for (const node of owners.all()) {
      if ((world.process(node.index).machine?.frozenUntil ?? 0) > world.time) continue
      for (const [slot, { term }] of node.ownership.heldSlots)
        if (node.acts(slot)) write(slot, term)
    }
    world.after(WRITE_EVERY_US, writeAll)
  }
  world.after(0, writeAll)
  world.after(1_000_000, () => {
    const node = owners.node(0) as SimulatedRingMember
    const checked = [...node.ownership.heldSlots].filter(([slot]) => node.acts(slot))
    world.stall(0, pauseMs)
    // The node was paused between its ownership check and its write, so on resuming it writes
    // without checking again.
    world.after(pauseMs * 1_000, () => {
      for (const [slot, { term }] of checked) write(slot, term)
    })
  })
  world.run(8 * SETTLE_MS)
  return { all, late, passed }
}
