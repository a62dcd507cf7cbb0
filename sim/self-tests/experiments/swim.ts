import * as core from '../../../lib/membership/core/index.js'
import type { Datagram, Observer } from '../../world/observer.js'
import { World } from '../../world/world.js'
import * as E from './experiment.js'
import { DetectionRecorder } from './detection-recorder.js'

// Uses the `swim-2002` profile to reproduce the results of the SWIM paper (Das, Gupta, Motivala,
// DSN 2002).

const PAPER = 'SWIM, DSN 2002'
const profile = 'swim-2002'

export const load: E.Experiment = {
  name: 'swim-2002-load',
  says: 'counts the messages per member per protocol period, for several cluster sizes',
  source: `${PAPER}, §5, figure 2`,
  expected:
    'each member sends 2.0 and receives 2.0 messages per protocol period, regardless of the cluster size',
  takes: { periods: 1_000 },
  tiny: { periods: 60 },
  measure({ periods }, seed) {
    const sizes = [8, 16, 28, 32, 55]
    const runs = sizes.map((nodes) => loadOf(nodes, periods, seed))
    const slope = (runs[4].sent - runs[0].sent) / (sizes[4] - sizes[0])
    return [
      ...runs.flatMap(({ sent, received, spread: wide }, i) => [
        E.near(`${sizes[i]} nodes: messages sent per member per period`, 2, sent, 0.05),
        E.near(`${sizes[i]} nodes: messages received per member per period`, 2, received, 0.05),
        E.near(`${sizes[i]} nodes: standard deviation of the message count`, 1, wide, 0.1),
      ]),
      E.near('change in the message count per additional node', 0, slope, 0.002),
    ]
  },
}

function loadOf(nodes: number, periods: number, seed: number) {
  const world = new World({ nodes, seed, profile })
  const sums = { sent: 0, received: 0 }
  const samples: number[] = []
  const before = new Int32Array(nodes)
  const { periodMs } = world.protocol
  world.run(periodMs)
  for (let i = 0; i < nodes; i++) before[i] = world.engine(i).counters.datagramsSent
  const received = total(world, 'datagramsReceived')
  for (let period = 0; period < periods; period++) {
    world.run(periodMs)
    for (let i = 0; i < nodes; i++) {
      const now = world.engine(i).counters.datagramsSent
      samples.push(now - before[i])
      sums.sent += now - before[i]
      before[i] = now
    }
  }
  sums.received = total(world, 'datagramsReceived') - received
  const each = nodes * periods
  // The number of pings that a member receives per period follows a binomial distribution. Compute
  // the exact standard deviation of that distribution, which is close to 1.
  const exact = Math.sqrt(1 - 1 / (nodes - 1))
  return {
    sent: sums.sent / each,
    received: sums.received / each,
    spread: E.deviation(samples) / exact,
  }
}

function total(world: World, counter: keyof core.Counters): number {
  return world.running().reduce((sum, i) => sum + world.engine(i).counters[counter], 0)
}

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

export const latency: E.Experiment = {
  name: 'swim-2002-latency',
  says: 'measures the time from a crash to the first ping and the first suspicion, in protocol periods',
  source: `${PAPER}, §3.1; theoretical model for unsynchronised periods`,
  expected:
    'on average, the first ping is sent after 1.0 protocol periods, and the first suspicion is raised after 2.0 periods (median 1.69), or within 1.5 periods with the "lan" profile',
  takes: { crashes: 4_000 },
  tiny: { crashes: 300 },
  measure({ crashes }, seed) {
    const swim = crashTimes(profile, crashes, seed)
    const lan = crashTimes('lan', crashes, seed)
    return [
      E.within('mean time to the first ping (protocol periods)', 1, E.mean(swim.pings), 0.03),
      E.within(
        'mean time to the first suspicion (protocol periods)',
        2,
        E.mean(swim.suspects),
        0.03,
      ),
      E.within(
        'median time to the first suspicion (protocol periods)',
        1.69,
        E.median(swim.suspects),
        0.03,
      ),
      E.atMost(
        'mean time to the first suspicion with the "lan" profile (protocol periods)',
        1.5,
        E.mean(lan.suspects),
      ),
    ]
  },
}

function crashTimes(name: core.EngineProfile, crashes: number, seed: number) {
  const [pings, suspects]: [number[], number[]] = [[], []]
  const nodes = 100
  for (let crash = 0; crash < crashes; crash++) {
    const recorder = new DetectionRecorder({ nodes, seed: seed + 7_919 * crash, profile: name })
    const { world } = recorder
    const { periodMs } = world.protocol
    const atMs = periodMs + Math.round((periodMs * crash) / crashes)
    let pingedMs = NaN
    world.at(atMs, () => {
      world.crash(0)
      const sent = ({ target }: Datagram): void => {
        if (target === 0 && Number.isNaN(pingedMs)) pingedMs = world.time / 1_000
      }
      world.observe({ sent })
    })
    world.runUntil(() => recorder.firstSuspect(0, atMs) >= 0, periodMs * 60)
    pings.push((pingedMs - atMs) / periodMs)
    suspects.push((recorder.firstSuspect(0, atMs) * 1_000) / periodMs)
  }
  return { pings, suspects }
}

export const falsePositive: E.Experiment = {
  name: 'swim-2002-false-positive',
  says: 'measures how often a probe of a healthy member fails, as a function of the packet loss rate and the number of relays',
  source: `${PAPER}, §3.1; formula`,
  expected:
    'a probe fails with probability (1 − q²)(1 − q⁴)^k, where q is the packet delivery rate and k is the number of relays',
  takes: { probes: 1_000_000 },
  tiny: { probes: 4_000 },
  measure({ probes }, seed) {
    return [0.01, 0.05, 0.1].flatMap((loss) =>
      [0, 1, 3].map((relays) => {
        const nodes = 32
        const recorder = new DetectionRecorder({
          nodes,
          seed,
          profile,
          network: { loss },
          // The long suspicion timeout keeps every member in the probe rotation. The short probe
          // timeout makes it unlikely that a refutation arrives during a probe and cancels it.
          protocol: { relays, suspicionMult: 100, probeTimeoutMs: 25 },
        })
        recorder.world.run((recorder.world.protocol.periodMs * probes) / nodes)
        const measured = recorder.total('probesFailed') / recorder.total('probes')
        const q = 1 - loss
        const expected = (1 - q ** 2) * (1 - q ** 4) ** relays
        const sigma = Math.sqrt((expected * (1 - expected)) / probes)
        return E.near(
          `${100 * loss} % packet loss, ${relays} relays: fraction of probes that fail`,
          expected,
          measured,
          4 * sigma + 1 / probes,
        )
      }),
    )
  },
}

export const lossyJoins: E.Experiment = {
  name: 'swim-2002-lossy-joins',
  says: 'measures how many of 17 members stay in the cluster under 10 % packet loss, with one relay per probe',
  source: `${PAPER}, §5.3`,
  expected:
    'in the paper, 12 members remain when suspicion is enabled, and 2 to 4 remain when it is disabled; the "lan" profile keeps all 17 members for 30 minutes',
  takes: { minutes: 30 },
  tiny: { minutes: 3 },
  measure({ minutes }, seed) {
    const size = (name: core.EngineProfile, protocol: Partial<core.EngineOptions>): number => {
      const world = new World({
        nodes: 17,
        seed,
        profile: name,
        protocol,
        start: 'empty',
        network: { loss: 0.1 },
      })
      world.boot(0)
      for (let i = 1; i < 17; i++) world.at(2_000 * i, () => world.boot(i, 0))
      world.run(34_000)
      let least = Infinity
      for (let second = 0; second < minutes * 60; second += 10) {
        world.run(10_000)
        least = Math.min(least, E.mean(world.running().map((i) => world.engine(i).liveCount)))
      }
      return least
    }
    const without = size(profile, { suspicionMult: 0 })
    const suspecting = size(profile, { suspicionMult: 2 })
    return [
      // In gyre, unlike in the original SWIM, a member that is wrongly declared dead rejoins.
      // Membership views therefore shrink less than in the paper.
      E.ungated('lowest mean view size (suspicion disabled)', without, '2…4'),
      E.ungated('lowest mean view size (suspicion enabled)', suspecting, '12'),
      {
        ...E.atMost(
          'lowest mean view size (suspicion disabled, compared with suspicion enabled)',
          suspecting,
          without,
        ),
        expected: 'fewer',
      },
      E.near('lowest mean view size ("lan" profile)', 17, size('lan', {}), 0),
    ]
  },
}
