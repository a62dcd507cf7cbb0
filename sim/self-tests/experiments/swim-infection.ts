import { World } from '../../world/world.js'
import * as E from './experiment.js'

// Uses the `swim-2002` profile to reproduce the rumour propagation times of the SWIM paper (Das,
// Gupta, Motivala, DSN 2002).

const PAPER = 'SWIM, DSN 2002'
const profile = 'swim-2002'

export const infection: E.Experiment = {
  name: 'swim-2002-infection',
  says: 'measures how many protocol periods a piggybacked rumour needs to reach every member (λ = 3)',
  source: `${PAPER}, §5, figure 4; theoretical model`,
  expected:
    'a rumour needs 2.31 protocol periods with 8 members, 4.98 with 128, 6.56 with 1,000 and 8.26 with 10,000',
  takes: { rumours: 1_000, largest: 10_000 },
  tiny: { rumours: 100, largest: 32 },
  measure({ rumours, largest }, seed) {
    const table = [
      [8, 2.31, 1_000],
      [16, 3.08, 1_000],
      [32, 3.76, 1_000],
      [64, 4.37, 1_000],
      [128, 4.98, 1_000],
      [1_000, 6.56, 200],
      [10_000, 8.26, 40],
    ] as const
    return table
      .filter(([nodes]) => nodes <= largest)
      .flatMap(([nodes, expected, most]) => {
        // Use fewer rumours in large clusters, which are slower to simulate and whose results vary
        // less.
        const count = Math.min(rumours, most)
        const { periods, missed } = spread(nodes, count, seed)
        return [
          E.within(
            `${nodes} nodes: protocol periods needed to reach every member`,
            expected,
            periods,
            0.05,
          ),
          E.atMost(`${nodes} nodes: rumours that did not reach every member`, 0, missed),
        ]
      })
  },
}

/** Maximum number of rumours in flight. It is small enough that all of them fit in one packet. */
const MAX_CONCURRENT_RUMOURS = 20

function spread(nodes: number, rumours: number, seed: number) {
  const world = new World({ nodes, seed, profile })
  const heard = new Map<number, number>()
  const last = new Map<number, number>()
  world.observe({
    changed(_observer, subject) {
      heard.set(subject, (heard.get(subject) ?? 0) + 1)
      last.set(subject, world.time)
    },
  })
  const { periodMs } = world.protocol
  const periods: number[] = []
  let missed = 0
  const batch = Math.min(MAX_CONCURRENT_RUMOURS, Math.max(1, nodes >> 3))
  world.run(periodMs)
  while (periods.length < rumours) {
    heard.clear()
    const start = world.time
    const first = (periods.length * 31) % nodes
    const origins = Array.from({ length: batch }, (_, i) => (first + i * 7) % nodes)
    for (const origin of new Set(origins)) world.setMeta(origin, new Uint8Array(1))
    world.run(periodMs * (12 + 2 * Math.log(nodes)))
    for (const origin of new Set(origins)) {
      // A rumour that reached everyone is counted `nodes` times, because the member that started it
      // also observes the change.
      missed += Number(heard.get(origin) !== nodes)
      periods.push(Math.ceil(((last.get(origin) as number) - start) / 1_000 / periodMs))
    }
  }
  return { periods: E.mean(periods), missed }
}
