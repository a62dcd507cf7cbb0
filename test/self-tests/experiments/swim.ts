import * as core from '../../../lib/membership/core/index.js'
import type { Datagram, Observer } from '../../../sim/world/observer.js'
import { World } from '../../../sim/world/world.js'
import * as E from './experiment.js'

// Uses the `swim-2002` profile to reproduce a result of the SWIM paper (Das, Gupta, Motivala,
// DSN 2002).

const PAPER = 'SWIM, DSN 2002'
const profile = 'swim-2002'

/** Records which member each node probes in each protocol period. */
class ProbeTargetRecorder implements Observer {
  readonly of: number[][]
  private probing = -1
  private readonly pings = new core.PacketReader()

  constructor(nodes: number) {
    this.of = Array.from({ length: nodes }, () => [])
  }

  ticking(index: number): void {
    this.probing = index
  }

  ticked(): void {
    this.probing = -1
  }

  sent({ source, target, bytes, length }: Datagram): void {
    if (source !== this.probing) return
    this.pings.read(bytes, length)
    if (this.pings.kind === core.PACKET.ping) this.of[source].push(target)
  }
}

export const firstDetection: E.Experiment = {
  name: 'swim-2002-first-detection',
  says: 'counts the rounds until a crashed member is first pinged',
  source: `${PAPER}, §3.1`,
  expected:
    'with N members, the first ping is sent after 1/(1 − (1 − 1/(N−1))^(N−1)) rounds on average (1.515 for N = 8 and 1.582 for N = 1,000)',
  takes: { crashes: 5_000, largest: 1_000 },
  tiny: { crashes: 800, largest: 32 },
  measure({ crashes, largest }, seed) {
    return [8, 16, 32, 64, 128, 1_000]
      .filter((n) => n <= largest)
      .map((nodes) => {
        const expected = 1 / (1 - (1 - 1 / (nodes - 1)) ** (nodes - 1))
        return E.within(
          `${nodes} nodes: rounds until the crashed member is first pinged`,
          expected,
          roundsToFirstPing(nodes, crashes, seed),
          0.03,
        )
      })
  },
}

/** Number of rounds between samples. It is large enough to make the samples independent. */
const ROUNDS_BETWEEN_SAMPLES = 12

function roundsToFirstPing(nodes: number, crashes: number, seed: number): number {
  const rounds = ROUNDS_BETWEEN_SAMPLES * Math.ceil(crashes / nodes + 1)
  const targets = new ProbeTargetRecorder(nodes)
  const world = new World({ nodes, seed, profile })
  world.observe(targets)
  world.run(world.protocol.periodMs * (rounds + 2))
  const waits: number[] = []
  for (
    let from = 0;
    from + ROUNDS_BETWEEN_SAMPLES <= rounds && waits.length < crashes;
    from += ROUNDS_BETWEEN_SAMPLES
  ) {
    for (let subject = 0; subject < nodes; subject++) {
      let round = from
      while (!targets.of.some((list) => list[round] === subject)) round++
      waits.push(round - from + 1)
    }
  }
  return E.mean(waits)
}
