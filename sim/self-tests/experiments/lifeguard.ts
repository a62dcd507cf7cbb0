import type * as core from '../../../lib/membership/core/index.js'
import * as Rules from '../../network/rules.js'
import type { World } from '../../world/world.js'
import * as E from './experiment.js'
import { DetectionRecorder } from './detection-recorder.js'

// Uses the `lifeguard-2018` profile to reproduce the results of the Lifeguard paper (Dadgar,
// Phillips, Currey, arXiv 1707.00788).

const PAPER = 'Lifeguard, arXiv 1707.00788'
const profile = 'lifeguard-2018'

type Protocol = Partial<core.EngineOptions>

/**
 * The three configurations that the Lifeguard paper compares: plain SWIM, SWIM with only the
 * dynamic suspicion timeout (LHA-Suspicion), and full Lifeguard.
 */
const SWIM: Protocol = { healthMax: 0, buddy: false, confirmations: 0, suspicionMaxMult: 1 }
const LHA_SUSPICION: Protocol = { healthMax: 0, buddy: false }
const LIFEGUARD: Protocol = {}

/**
 * Maximum number of crashes in one simulated cluster. The limit is low so that the cluster size
 * stays nearly constant.
 */
const MAX_CRASHES_PER_WORLD = 4

/**
 * Measures the detection time of each crash, in seconds. `first` is the time until one survivor
 * declares the member faulty, and `full` is the time until all survivors have done so.
 */
export function crashLatency(
  name: core.EngineProfile,
  nodes: number,
  crashes: number,
  seed: number,
  protocol: Protocol = {},
  death: (world: World, victim: number) => void = (world, victim) => world.crash(victim),
): { first: number[]; full: number[] } {
  const [first, full]: [number[], number[]] = [[], []]
  for (let run = 0; first.length < crashes; run++) {
    const recorder = new DetectionRecorder({
      nodes,
      seed: seed + 104_729 * run,
      profile: name,
      protocol,
    })
    const { world } = recorder
    const each = Math.min(MAX_CRASHES_PER_WORLD, Math.max(1, nodes >> 5))
    world.run(2_000)
    for (let victim = 0; victim < each && first.length < crashes; victim++) {
      world.run(137 * ((run + victim) % 16))
      const atMs = world.time / 1_000
      death(world, victim)
      const observers = nodes - victim - 1
      const known = (): boolean => recorder.fullyFaulty(victim, atMs, observers) >= 0
      world.runUntil(known, 120_000)
      first.push(recorder.firstFaulty(victim, atMs))
      full.push(recorder.fullyFaulty(victim, atMs, observers))
    }
  }
  return { first, full }
}

export const latency: E.Experiment = {
  name: 'lifeguard-latency',
  says: 'measures the time until a crash is first detected and the time until all members have detected it (128 nodes, α = 5, β = 6, K = 3)',
  source: `${PAPER}, table 5 (12.44 s and 12.90 s, quoted from memory); theoretical model`,
  expected:
    'the median detection time is 12.40 s for the first member and 12.84 s for all members; p99 is at most 19 s; Lifeguard is at most 2 % slower than SWIM',
  takes: { crashes: 580, nodes: 128 },
  tiny: { crashes: 12, nodes: 128 },
  measure({ crashes, nodes }, seed) {
    const { first, full } = crashLatency(profile, nodes, crashes, seed)
    const swim = crashLatency(profile, nodes, crashes, seed, SWIM)
    const ratio = E.median(full) / E.median(swim.full)
    return [
      E.within('median time to first detection (s)', 12.4, E.median(first), 0.05),
      E.within('median time until all members detect the crash (s)', 12.84, E.median(full), 0.05),
      E.atMost('p99 time until all members detect the crash (s)', 19, E.percentile(full, 0.99)),
      E.ungated('p99.9 time until all members detect the crash (s)', E.percentile(full, 0.999)),
      E.atMost('ratio of median detection times (Lifeguard to SWIM)', 1.02, ratio),
      E.ungated('crashes', full.length),
    ]
  },
}

/** The numbers of members that the Lifeguard paper disturbs at the same time. */
const CONCURRENT_ANOMALIES = [1, 4, 8, 12, 16, 20, 24, 28, 32]

/**
 * Crashes several members at the same time. Returns, for each of them, the seconds until all
 * survivors have declared it faulty.
 */
function concurrentCrashLatency(
  nodes: number,
  victims: number,
  protocol: Protocol,
  seed: number,
): number[] {
  const recorder = new DetectionRecorder({ nodes, seed, profile, protocol })
  const { world } = recorder
  world.run(2_000)
  const atMs = world.now
  for (let victim = 0; victim < victims; victim++) world.crash(victim)
  return Array.from({ length: victims }, (_, victim) => {
    const seconds = (): number => recorder.fullyFaulty(victim, atMs, nodes - victims)
    world.runUntil(() => seconds() >= 0, 120_000)
    return seconds()
  })
}

export const alpha: E.Experiment = {
  name: 'lifeguard-alpha',
  says: 'measures how the suspicion multiplier α affects the time until every member detects a crash, when up to a quarter of the members crash together',
  source: `${PAPER}, table 7`,
  expected: 'relative to α = 5, the detection time is 84.3 % for α = 4 and 56.6 % for α = 2',
  takes: { crashes: 1_450, nodes: 128 },
  tiny: { crashes: 145, nodes: 128 },
  measure({ crashes, nodes }, seed) {
    // Concurrent failures leave fewer members to confirm each suspicion. With α = 2, the timeout
    // then often depends on the last confirmation. Single crashes would give about 52 % instead.
    const counts = CONCURRENT_ANOMALIES.filter((count) => count <= nodes / 4)
    const fullOf = (suspicionMult: number): number => {
      const times: number[] = []
      for (let run = 0; times.length < crashes; run++) {
        const victims = counts[run % counts.length] ?? 1
        times.push(
          ...concurrentCrashLatency(nodes, victims, { suspicionMult }, seed + 104_729 * run),
        )
      }
      return E.median(times)
    }
    const five = fullOf(5)
    return [
      E.near('detection time with α = 4, relative to α = 5 (%)', 84.3, (100 * fullOf(4)) / five, 3),
      E.near('detection time with α = 2, relative to α = 5 (%)', 56.6, (100 * fullOf(2)) / five, 3),
    ]
  },
}

/**
 * The total false positives and traffic of a run in which some members are intermittently blocked.
 */
interface AnomalyTotals {
  falseDeaths: number
  falseDeathsSeenByHealthy: number
  datagrams: number
  bytes: number
}

/**
 * Runs a cluster in which some members are repeatedly blocked. Their packets are held back for
 * `blockedMs` and then flow normally for `freeMs`.
 */
function runWithAnomalies(
  nodes: number,
  blocked: number,
  spans: { readonly blockedMs: number; readonly freeMs: number; readonly seconds: number },
  protocol: Protocol,
  seed: number,
): AnomalyTotals {
  const recorder = new DetectionRecorder({ nodes, seed, profile, protocol })
  const { world, anomalous } = recorder
  const stride = Math.floor(nodes / blocked)
  for (let i = 0; i < blocked; i++) anomalous.add(i * stride)
  world.run(2_000)
  const end = world.now + spans.seconds * 1_000
  while (world.now < end) {
    const until = world.time + spans.blockedMs * 1_000
    const free = world.network.add(Rules.hold([...anomalous], until))
    world.run(spans.blockedMs)
    free()
    world.run(spans.freeMs)
  }
  const { falseDeaths, falseDeathsSeenByHealthy } = recorder
  const datagrams = recorder.total('datagramsSent')
  return { falseDeaths, falseDeathsSeenByHealthy, datagrams, bytes: recorder.total('bytesSent') }
}

/**
 * The anomaly patterns to test, each given as the time blocked and the time unblocked in
 * milliseconds. They are a subset of the patterns in the Lifeguard paper.
 */
const GRID = [
  [2_048, 4],
  [8_192, 64],
  [16_384, 1_024],
  [32_768, 4],
] as const

function sumOverGrid(
  protocol: Protocol,
  most: number,
  seconds: number,
  nodes: number,
  seed: number,
): AnomalyTotals {
  const sum = { falseDeaths: 0, falseDeathsSeenByHealthy: 0, datagrams: 0, bytes: 0 }
  for (const blocked of CONCURRENT_ANOMALIES.filter((count) => count <= most)) {
    for (const [blockedMs, freeMs] of GRID) {
      const spans = { blockedMs, freeMs, seconds }
      const one = runWithAnomalies(nodes, blocked, spans, protocol, seed + blocked)
      for (const key of Object.keys(sum) as (keyof AnomalyTotals)[]) sum[key] += one[key]
    }
  }
  return sum
}

export const table4: E.Experiment = {
  name: 'lifeguard-table4',
  says: 'blocks some members intermittently and counts false positives, both in total (FP) and at healthy members only (FP−)',
  source: `${PAPER}, table 4`,
  expected:
    'relative to SWIM, false positives fall to 1.53 % with Lifeguard (1.89 % at healthy members) and to 3.00 % with LHA-Suspicion alone (6.71 % at healthy members)',
  takes: { blocked: 32, seconds: 120, nodes: 128 },
  tiny: { blocked: 4, seconds: 30, nodes: 32 },
  measure({ blocked, seconds, nodes }, seed) {
    const [swim, lha, lifeguard] = [SWIM, LHA_SUSPICION, LIFEGUARD].map((protocol) => {
      return sumOverGrid(protocol, blocked, seconds, nodes, seed)
    })
    const part = (of: AnomalyTotals): number =>
      (100 * of.falseDeaths) / Math.max(1, swim.falseDeaths)
    const minus = (of: AnomalyTotals): number => {
      return (100 * of.falseDeathsSeenByHealthy) / Math.max(1, swim.falseDeathsSeenByHealthy)
    }
    return [
      E.ungated('SWIM: false positives', swim.falseDeaths),
      E.atMost('Lifeguard: false positives relative to SWIM (%)', 2, part(lifeguard), '1.53'),
      E.atMost(
        'Lifeguard: false positives at healthy members, relative to SWIM (%)',
        5,
        minus(lifeguard),
        '1.89',
      ),
      E.atMost('LHA-Suspicion: false positives relative to SWIM (%)', 5, part(lha), '3.00'),
    ]
  },
}

export const table6: E.Experiment = {
  name: 'lifeguard-table6',
  says: 'measures the network traffic of Lifeguard under the same conditions as the lifeguard-table4 experiment',
  source: `${PAPER}, table 6`,
  expected: 'Lifeguard sends 110.6 % of the messages and 98.0 % of the bytes that SWIM sends',
  takes: { blocked: 32, seconds: 120, nodes: 128 },
  tiny: { blocked: 4, seconds: 30, nodes: 32 },
  measure({ blocked, seconds, nodes }, seed) {
    const [swim, lifeguard] = [SWIM, LIFEGUARD].map((protocol) => {
      return sumOverGrid(protocol, blocked, seconds, nodes, seed)
    })
    const messages = (100 * lifeguard.datagrams) / swim.datagrams
    const bytes = (100 * lifeguard.bytes) / swim.bytes
    return [
      E.atMost('messages sent relative to SWIM (%)', 120, messages, '110.6'),
      E.atMost('bytes sent relative to SWIM (%)', 115, bytes, '98.0'),
    ]
  },
}

export const stalls: E.Experiment = {
  name: 'lifeguard-stalls',
  says: 'counts false positives in a 100-member cluster in which some members stall intermittently for 5 minutes',
  source: `${PAPER}, figure 1`,
  expected:
    'SWIM produces up to about 3,300 false positives; Lifeguard produces none if at most 8 members stall',
  takes: { seconds: 300, nodes: 100, most: 32 },
  tiny: { seconds: 16, nodes: 32, most: 16 },
  measure({ seconds, nodes, most }, seed) {
    const spans = { blockedMs: 4_000, freeMs: 4_000, seconds }
    const counts = [1, 2, 4, 8, 16, 32].filter((count) => count <= most)
    const runs = counts.map((count) => ({
      count,
      swim: runWithAnomalies(nodes, count, spans, SWIM, seed).falseDeaths,
      lifeguard: runWithAnomalies(nodes, count, spans, LIFEGUARD, seed).falseDeaths,
    }))
    return runs.flatMap(({ count, swim, lifeguard }) => [
      E.ungated(`SWIM: false positives with ${count} stalled members`, swim),
      E.atMost(
        `Lifeguard: false positives with ${count} stalled members`,
        count <= 8 ? 0 : 0.4 * Math.max(swim, 1),
        lifeguard,
      ),
    ])
  },
}
