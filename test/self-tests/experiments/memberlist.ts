import * as E from './experiment.js'
import { crashLatency } from './crash-latency.js'

// Compares gyre with the LAN defaults of HashiCorp's memberlist (the `memberlist-lan` profile).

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
