import type * as core from '../../../lib/membership/core/index.js'
import { draw } from '../../network/draw.js'
import { World } from '../../world/world.js'
import * as E from './experiment.js'
import { crashLatency } from './lifeguard.js'
import { DetectionRecorder } from './detection-recorder.js'

// Compares gyre with the LAN defaults of HashiCorp's memberlist (the `memberlist-lan` profile).
// Also reproduces a table by Demers et al., as a sanity check of the simulator's random numbers.

const reference = 'memberlist-lan'

/**
 * Each row contains a cluster size and two median crash detection times in seconds, one for the
 * first member to detect the crash and one for the last.
 */
const CRASHES = [
  [8, 5.7, 5.8],
  [16, 6.5, 6.7],
  [64, 8.9, 9.2],
  [128, 10.15, 10.55],
  [256, 11.35, 11.8],
  [1_000, 13.7, 14.3],
] as const

export const crash: E.Experiment = {
  name: 'memberlist-crash',
  says: 'compares the crash detection times of memberlist’s LAN defaults and gyre’s "lan" profile',
  source: 'memberlist config.go; theoretical model',
  expected:
    'with memberlist’s defaults, detection takes from 5.7 s (8 nodes) to 13.7 s (1,000 nodes); with the "lan" profile, it takes at most half as long',
  takes: { crashes: 300, largest: 1_000 },
  tiny: { crashes: 30, largest: 16 },
  measure({ crashes, largest }, seed) {
    return CRASHES.filter(([nodes]) => nodes <= largest).flatMap(([nodes, first, full]) => {
      // Use fewer crashes in large clusters, which are slower to simulate and whose latency varies
      // less.
      const count = Math.ceil(crashes * Math.min(1, 128 / nodes))
      const stock = crashLatency(reference, nodes, count, seed)
      const lan = crashLatency('lan', nodes, count, seed)
      return [
        E.within(
          `${nodes} nodes: median time to first detection (s)`,
          first,
          E.median(stock.first),
          0.07,
        ),
        E.within(
          `${nodes} nodes: median time until all members detect the crash (s)`,
          full,
          E.median(stock.full),
          0.07,
        ),
        E.atMost(
          `${nodes} nodes: median time to first detection with the "lan" profile (s)`,
          0.5 * E.median(stock.first),
          E.median(lan.first),
        ),
      ]
    })
  },
}

export const lossMatrix: E.Experiment = {
  name: 'loss-matrix',
  says: 'counts false positives per node per hour under packet loss, with no crashes',
  source: 'theoretical model',
  expected:
    'in a 64-node cluster, the "memberlist-lan" profile produces 0, 0.03, 1.7, 7.1, 12 and 48 false positives per node per hour at 1, 5, 10, 20, 30 and 40 % packet loss, respectively; the "lan" profile produces none if the loss is 10 % or less',
  takes: { minutes: 10, largest: 128 },
  tiny: { minutes: 1, largest: 16 },
  measure({ minutes, largest }, seed) {
    return [16, 64, 128]
      .filter((nodes) => nodes <= largest)
      .flatMap((nodes) => {
        return [0.01, 0.05, 0.1, 0.2, 0.3, 0.4].flatMap((loss) => {
          const rate = (profile: core.EngineProfile): number => {
            const recorder = new DetectionRecorder({ nodes, seed, profile, network: { loss } })
            recorder.world.run(minutes * 60_000)
            return recorder.falseDeaths / nodes / (minutes / 60)
          }
          const [stock, lan] = [rate(reference), rate('lan')]
          const what = `${nodes} nodes, ${100 * loss} % packet loss`
          const most = loss <= 0.1 ? 0 : 0.25 * stock
          return [
            E.ungated(
              `${what}: false positives per node per hour ("memberlist-lan" profile)`,
              stock,
            ),
            E.atMost(`${what}: false positives per node per hour ("lan" profile)`, most, lan),
          ]
        })
      })
  },
}

/**
 * Each row contains a cluster size and the fraction of rumours that fail to reach every member. The
 * fraction is given for 0, 10 and 30 % packet loss.
 */
const RESIDUE = [
  [8, 0.051, 0.096, 0.267],
  [64, 0.014, 0.035, 0.184],
  [1_000, 0, 0.002, 0.012],
] as const

export const residue: E.Experiment = {
  name: 'rumour-residue',
  says: 'measures how often gossip alone, without anti-entropy, fails to deliver a rumour to every member',
  source: 'theoretical model',
  expected:
    'at 0, 10 and 30 % packet loss, the percentage of rumours that miss a member is 5.1, 9.6 and 26.7 for 8 nodes, and 1.4, 3.5 and 18.4 for 64 nodes ("memberlist-lan" profile)',
  takes: { rumours: 2_000, largest: 1_000 },
  tiny: { rumours: 200, largest: 8 },
  measure({ rumours, largest }, seed) {
    return RESIDUE.filter(([nodes]) => nodes <= largest).flatMap(([nodes, ...expected]) => {
      const count = Math.ceil(rumours * Math.min(1, 256 / nodes))
      return [0, 0.1, 0.3].flatMap((loss, i) => {
        const what = `${nodes} nodes, ${100 * loss} % packet loss`
        const stock = missed(reference, nodes, loss, count, seed)
        const lan = missed('lan', nodes, loss, count, seed)
        const sigma = Math.sqrt((expected[i] * (1 - expected[i])) / count)
        const off = Math.max(0.2 * expected[i], 3 * sigma, 3 / count)
        return [
          E.near(
            `${what}: fraction of rumours that miss a member ("memberlist-lan" profile)`,
            expected[i],
            stock,
            off,
          ),
          E.atMost(
            `${what}: fraction of rumours that miss a member ("lan" profile)`,
            loss > 0.1 ? 0.001 + 3 / count : 0,
            lan,
          ),
        ]
      })
    })
  },
}

/**
 * Returns the fraction of rumours that fail to reach every member. The rumours spread by gossip
 * alone, without probes or syncs.
 */
function missed(
  profile: core.EngineProfile,
  nodes: number,
  loss: number,
  rumours: number,
  seed: number,
): number {
  // Probes also carry rumours, so make them very rare in order to measure gossip alone.
  const protocol = { sync: false, periodMs: 60_000, probeTimeoutMs: 500, relayBudgetMs: 500 }
  const world = new World({ nodes, seed, profile, network: { loss }, protocol })
  const heardAs = new Int32Array(nodes)
  let [heard, member, rumour] = [0, 0, 0]
  // Count only the rumour under test. With heavy loss, the few remaining probes also start
  // suspicion rumours.
  world.observe({
    changed(observer, subject) {
      if (subject !== member || heardAs[observer] === rumour) return
      heardAs[observer] = rumour
      heard++
    },
  })
  let missing = 0
  for (rumour = 1; rumour <= rumours; rumour++) {
    heard = 0
    member = rumour % nodes
    world.setMeta(member, new Uint8Array(1))
    const quiet = (): boolean => heard === nodes
    if (!world.runUntil(quiet, world.protocol.gossipIntervalMs * 40)) missing++
    // Let this rumour die out before the next one starts.
    world.run(world.protocol.gossipIntervalMs * 40)
  }
  return missing / rumours
}

const DEMERS = {
  feedback: [0.18, 0.037, 0.011, 0.0036, 0.0012],
  traffic: [1.7, 3.3, 4.5, 5.6, 6.7],
} as const

export const demers: E.Experiment = {
  name: 'demers-tables',
  says: 'measures how the counter limit k affects traffic and residue (the fraction of nodes that a rumour never reaches) when 1,000 nodes use push gossip',
  source: 'Demers et al., PODC 1987, table 1',
  expected:
    'for k = 1 to 5, the residue is 0.18, 0.037, 0.011, 0.0036 and 0.0012, and each node sends 1.7, 3.3, 4.5, 5.6 and 6.7 messages',
  takes: { runs: 400, nodes: 1_000 },
  tiny: { runs: 60, nodes: 1_000 },
  measure({ runs, nodes }, seed) {
    return [1, 2, 3, 4, 5].flatMap((k) => {
      const all = Array.from({ length: runs }, (_, run) => rumourMonger(nodes, k, seed + run))
      const part = E.mean(all.map(({ residue: left }) => left))
      const expected = DEMERS.feedback[k - 1]
      const sigma = E.deviation(all.map(({ residue: left }) => left)) / Math.sqrt(runs)
      return [
        E.near(
          `k = ${k}: fraction of nodes not reached`,
          expected,
          part,
          Math.max(0.1 * expected, 4 * sigma),
        ),
        E.within(
          `k = ${k}: messages per node`,
          DEMERS.traffic[k - 1],
          E.mean(all.map((one) => one.traffic)),
          0.1,
        ),
      ]
    })
  },
}

const PURPOSE = 0x64656d65

/**
 * Simulates the rumour-mongering protocol of Demers et al. In each round, every active site pushes
 * the rumour to one random site. A site stops after k consecutive pushes to sites that already knew
 * the rumour.
 */
function rumourMonger(nodes: number, k: number, seed: number) {
  const known = new Uint8Array(nodes)
  const wasted = new Int32Array(nodes)
  let active = [0]
  known[0] = 1
  let sent = 0
  for (let round = 1; active.length > 0; round++) {
    // All sites push simultaneously, so use the state from the start of the round.
    const before = known.slice()
    const push = (site: number): number => Math.floor(draw(seed, PURPOSE, site, round, k) * nodes)
    const targets = active.map(push)
    sent += targets.length
    // Only consecutive unnecessary pushes count, so a useful push resets the counter.
    active.forEach((site, i) => (wasted[site] = before[targets[i]] === 1 ? wasted[site] + 1 : 0))
    const newlyInformed = [...new Set(targets)].filter((target) => before[target] === 0)
    for (const target of newlyInformed) known[target] = 1
    active = [...active.filter((site) => wasted[site] < k), ...newlyInformed]
  }
  const residueLeft = known.reduce((sum, one) => sum - one, nodes) / nodes
  return { residue: residueLeft, traffic: sent / nodes }
}
