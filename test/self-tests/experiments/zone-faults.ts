import * as core from '../../../lib/membership/core/index.js'
import { partition } from '../../../sim/network/partitions.js'
import { others } from '../../../sim/plans/plan.js'
import { DetectionRecorder } from './detection-recorder.js'

// Faults that affect a large share of a fleet at the same time.

export const ZONES = 3
/** A member of a typical service publishes this much. A refutation repeats it, so few fit into a datagram. */
const META_BYTES = 150
/** The faults start at different points of the probe period. */
const warmUpMs = (seed: number): number => 3_000 + ((137 * seed) % 500)
/** Time allowed after a fault for all suspicions to end. */
const SETTLE_MS = 10_000

const partOf = (nodes: number, parts: number, seed: number): number[] =>
  [...Array(nodes).keys()].filter((node) => (node + seed) % parts === 0)

/**
 * Cuts off one of `parts` equal parts of a fleet for `cutMs`, and returns how often a member is then
 * declared faulty.
 */
export function falseDeathsByCut(
  nodes: number,
  parts: number,
  cutMs: number,
  seed: number,
): number {
  const recorder = new DetectionRecorder({ nodes, seed })
  const { world } = recorder
  // The first refutation publishes the metadata, which saves simulating its gossip beforehand.
  for (const node of world.everyNode) world.engine(node).stageMeta(new Uint8Array(META_BYTES))
  world.run(warmUpMs(seed))
  const part = partOf(nodes, parts, seed)
  const heal = world.network.add(partition([part, others(nodes, part)]))
  world.run(cutMs)
  heal()
  const hasSuspects = (node: number): boolean => world.engine(node).inside.suspicions.size > 0
  for (let ms = 0; ms < SETTLE_MS && world.everyNode.some(hasSuspects); ms += 100) world.run(100)
  return recorder.falseDeaths
}

/**
 * Crashes the hosts of one zone, and returns the seconds until all survivors have declared all of them
 * faulty. Returns NaN if that does not happen, or if a survivor is declared faulty too. All timers fire up
 * to `lateMs` late.
 */
export function zoneLatency(nodes: number, seed: number, lateMs: number = 0): number {
  const recorder = new DetectionRecorder({ nodes, seed })
  const { world } = recorder
  const zone = partOf(nodes, ZONES, seed)
  let missing = zone.length * (nodes - zone.length)
  world.observe({
    changed: (_observer, _subject, _from, to) => void (to === core.FAULTY && missing--),
  })
  if (lateMs > 0) for (const node of world.everyNode) world.jitter(node, lateMs)
  world.run(warmUpMs(seed))
  const lostAt = world.time
  for (const node of zone) world.crash(node)
  world.runUntil(() => missing === 0, SETTLE_MS)
  return missing === 0 && recorder.falseDeaths === 0 ? (world.time - lostAt) / 1e6 : NaN
}
