import type * as core from '../../../lib/membership/core/index.js'
import type { World } from '../../../sim/world/world.js'
import { partition } from '../../../sim/network/partitions.js'
import { others } from '../../../sim/plans/plan.js'
import * as E from './experiment.js'
import { crashLatency } from './crash-latency.js'
import { DetectionRecorder } from './detection-recorder.js'
import { falseDeathsByCut, zoneLatency, ZONES } from './zone-faults.js'

// Measures the cost of fast failure detection: how long a process can be paused or partitioned
// before it is declared dead.

type Protocol = Partial<core.EngineOptions>

/** The pause and partition durations to test, in milliseconds. */
const PAUSES = [1_000, 1_500, 2_000, 2_500, 3_000, 4_000]
/** Time allowed after a partition for all suspicions to clear. */
const AFTER_CUT_MS = 10_000
/**
 * Interval between the start of one process's pause and the start of the next. It must not be
 * shorter than the longest pause.
 */
const EVERY_MS = 4_000
/**
 * The `lan` profile must tolerate a pause or partition of this many milliseconds. Typical causes
 * are garbage collection, swapping and switch failover.
 */
const TOLERATED_MS = 2_000
const LOSS = 0.3
/** The sizes at which whole zones fail, and the time in which the `lan` profile must detect a lost zone. */
const FLEETS = [30, 100, 300, 1_000]
const ZONE_LIMIT_S = 3.5

/** A pause that is longer than any detection time, which simulates a permanent hang. */
const FOR_EVER_MS = 1_000_000

const hang = (world: World, victim: number): void => world.stall(victim, FOR_EVER_MS)

interface Members {
  readonly nodes: number
  readonly profile: core.EngineProfile
  readonly protocol: Protocol
}

/**
 * Counts how often a live member is declared faulty while one member, or half of the cluster, is
 * repeatedly partitioned for `cutMs`.
 */
function falseDeathsByPartitions(
  world: Members,
  cutMs: number,
  minutes: number,
  seed: number,
): number {
  const recorder = new DetectionRecorder({ ...world, seed })
  const { nodes } = world
  const turns = Math.max(2, (minutes * 60_000) / AFTER_CUT_MS)
  for (let turn = 0; turn < turns; turn++) {
    const some = Array.from({ length: turn % 2 === 0 ? 1 : nodes >> 1 }, (_, i) => {
      return (turn * 7 + i) % nodes
    })
    const heal = recorder.world.network.add(partition([some, others(nodes, some)]))
    recorder.world.run(cutMs)
    heal()
    recorder.world.run(AFTER_CUT_MS + turn * 37)
  }
  return recorder.falseDeaths
}

/**
 * Counts how often a live member is declared faulty while each process in turn is paused for
 * `pauseMs`.
 */
function falseDeathsByPauses(
  world: Members,
  pauseMs: number,
  minutes: number,
  seed: number,
): number {
  const recorder = new DetectionRecorder({ ...world, seed })
  for (let turn = 0; turn < (minutes * 60_000) / EVERY_MS; turn++) {
    recorder.world.stall((turn * 7) % world.nodes, pauseMs)
    recorder.world.run(EVERY_MS)
  }
  return recorder.falseDeaths
}

/**
 * Returns the longest tested duration that caused no live member to be declared faulty. Returns 0
 * if even the shortest duration caused a false positive.
 */
function longestTolerated(killed: (ms: number) => number): number {
  const first = PAUSES.findIndex((ms) => killed(ms) > 0)
  return first < 0 ? (PAUSES.at(-1) as number) : (PAUSES[first - 1] ?? 0)
}

/** Measures the `lan` profile in a fleet that loses a zone, or in which a zone or a half is cut off. */
function measureFleet(nodes: number, trials: number, firstSeed: number): E.Row[] {
  const seeds = Array.from({ length: trials }, (_, trial) => firstSeed + trial)
  const times = seeds.map((seed) => zoneLatency(nodes, seed))
  const lost = `${nodes} nodes: time until all survivors detect a lost zone`
  const harmfulCuts = (part: string, parts: number): E.Row => {
    const harmful = seeds.filter((seed) => falseDeathsByCut(nodes, parts, TOLERATED_MS, seed) > 0)
    const what = `${nodes} nodes with metadata: cuts of ${part} for 2 s with a false positive, of ${trials}`
    return E.atMost(what, 0, harmful.length)
  }
  return [
    E.atMost(`${lost} (median, in seconds)`, ZONE_LIMIT_S, E.median(times)),
    E.ungated(`${lost} (maximum, in seconds)`, E.percentile(times, 1)),
    harmfulCuts('a zone', ZONES),
    harmfulCuts('half of the nodes', 2),
  ]
}

export const tradeoff: E.Experiment = {
  name: 'detection-tradeoff',
  says: 'measures how suspicionMult affects detection time and tolerance for pauses and partitions',
  source: 'gyre',
  expected:
    'the "lan" profile detects a hung process twice as fast as memberlist and a lost zone within 3.5 s, and tolerates 30 % packet loss, a 2 s pause or a 2 s partition',
  takes: { crashes: 100, minutes: 4, trials: 10, largest: 100 },
  tiny: { crashes: 4, minutes: 0.1, trials: 1, largest: 30 },
  measure({ crashes, minutes, trials, largest }, seed) {
    const rows: E.Row[] = []
    for (const nodes of [8, 32].filter((n) => n <= largest)) {
      const measureProfile = (profile: core.EngineProfile, protocol: Protocol): number[] => {
        const { full } = crashLatency(profile, nodes, crashes, seed, protocol, hang)
        const world = { nodes, profile, protocol }
        const lossy = new DetectionRecorder({ ...world, seed, network: { loss: LOSS } })
        lossy.world.run(minutes * 60_000)
        const pauseMs = longestTolerated((ms) => falseDeathsByPauses(world, ms, minutes, seed))
        const cutMs = longestTolerated((ms) => falseDeathsByPartitions(world, ms, minutes, seed))
        const { suspicionMult } = protocol
        const what = `${nodes} nodes, ${suspicionMult ? `lan × ${suspicionMult}` : profile}`
        rows.push(
          E.ungated(`${what}: median time until all members detect a hang (s)`, E.median(full)),
          E.ungated(
            `${what}: p99 time until all members detect a hang (s)`,
            E.percentile(full, 0.99),
          ),
          E.ungated(`${what}: false positives at 30 % packet loss`, lossy.falseDeaths),
          E.ungated(`${what}: longest pause tolerated (s)`, pauseMs / 1_000),
          E.ungated(`${what}: longest partition tolerated (s)`, cutMs / 1_000),
        )
        return [E.median(full), lossy.falseDeaths, pauseMs, cutMs]
      }
      const goneS = (profile: core.EngineProfile): number => {
        const { full } = crashLatency(profile, nodes, crashes, seed)
        const [median, p99] = [E.median(full), E.percentile(full, 0.99)]
        const what = `${nodes} nodes, ${profile}: time until all members detect a host failure`
        rows.push(
          E.ungated(`${what} (median, in seconds)`, median),
          E.ungated(`${what} (p99, in seconds)`, p99),
        )
        return median
      }
      const [stockS] = measureProfile('memberlist-lan', {})
      for (const suspicionMult of [1, 2, 3, 5]) measureProfile('lan', { suspicionMult })
      const [lanS, lanFalse, lanPauseMs, lanCutMs] = measureProfile('lan', {})
      rows.push(
        E.atMost(
          `${nodes} nodes: time to detect a hang with the "lan" profile, relative to memberlist`,
          0.5,
          lanS / stockS,
        ),
        E.atMost(
          `${nodes} nodes: time to detect a host failure with the "lan" profile, relative to memberlist`,
          0.5,
          goneS('lan') / goneS('memberlist-lan'),
        ),
        E.atMost(
          `${nodes} nodes: false positives at 30 % packet loss with the "lan" profile`,
          0,
          lanFalse,
        ),
        E.atMost(
          `${nodes} nodes: shortfall from the 2 s pause tolerance target with the "lan" profile (s)`,
          0,
          (TOLERATED_MS - lanPauseMs) / 1e3,
        ),
        E.atMost(
          `${nodes} nodes: shortfall from the 2 s partition tolerance target with the "lan" profile (s)`,
          0,
          (TOLERATED_MS - lanCutMs) / 1e3,
        ),
      )
    }
    for (const nodes of FLEETS.filter((n) => n <= largest)) {
      rows.push(...measureFleet(nodes, trials, seed))
    }
    return rows
  },
}
