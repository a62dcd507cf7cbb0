import * as core from '../../../lib/membership/core/index.js'
import * as Rules from '../../../sim/network/rules.js'
import { World } from '../../../sim/world/world.js'
import * as E from './experiment.js'
import { DetectionRecorder } from './detection-recorder.js'
import { measureRequestCosts } from './request-costs.js'

// Uses the `lan` profile to repeat the experiments of the Rapid paper (Suresh et al., USENIX ATC
// 2018).

const PAPER = 'Rapid, ATC 2018'

export const bootstrap: E.Experiment = {
  name: 'rapid-bootstrap',
  says: 'measures how long the cluster takes to converge when all members join through one seed simultaneously',
  source: `${PAPER}, §7.1`,
  expected:
    'with 2,000 nodes, gyre converges within 10 s; the paper reports 95 s and 1,858 distinct view sizes for memberlist, and 52 s and 4 distinct view sizes for Rapid',
  takes: { largest: 2_000 },
  tiny: { largest: 50 },
  measure({ largest }, seed) {
    return [50, 1_000, 2_000]
      .filter((nodes) => nodes <= largest)
      .flatMap((nodes) => {
        const world = new World({ nodes, seed, start: 'empty' })
        const sizes = new Set<number>()
        world.observe({ changed: (observer) => void sizes.add(world.engine(observer).liveCount) })
        world.boot(0)
        world.at(10_000, () => {
          for (let i = 1; i < nodes; i++) world.boot(i, 0)
        })
        world.run(10_000)
        const all = (): boolean => {
          return Array.from({ length: nodes }, (_, i) => i).every((i) => {
            return world.up(i) && world.engine(i).liveCount === nodes
          })
        }
        for (let at = 0; at < 600 && !all(); at++) world.run(100)
        const seconds = E.onlyIf(all(), world.now / 1_000 - 10)
        return [
          E.atMost(`${nodes} nodes: time to converge (s)`, 10, seconds),
          E.ungated(`${nodes} nodes: number of distinct cluster sizes observed`, sizes.size),
        ]
      })
  },
}

export const crash: E.Experiment = {
  name: 'rapid-crash',
  says: 'measures how long the cluster takes to converge when 10 of 1,000 members crash simultaneously',
  source: `${PAPER}, §7.2`,
  expected: 'every survivor sees 990 members within 15 s',
  takes: { nodes: 1_000, crashes: 10 },
  tiny: { nodes: 50, crashes: 5 },
  measure({ nodes, crashes }, seed) {
    const { world, falseDeaths, seconds } = crashAtOnce(nodes, crashes, seed)
    return [
      E.atMost(`time until every survivor sees ${nodes - crashes} members (s)`, 15, seconds),
      E.atMost('healthy members declared dead', 0, falseDeaths),
      E.ungated('all membership views agree (1 = yes)', Number(world.viewsEqual())),
    ]
  },
}

function crashAtOnce(nodes: number, crashes: number, seed: number) {
  const recorder = new DetectionRecorder({ nodes, seed })
  const { world } = recorder
  world.run(5_000)
  for (let i = 0; i < crashes; i++) world.crash(i)
  const left = nodes - crashes
  const all = (): boolean => world.running().every((i) => world.engine(i).liveCount === left)
  for (let at = 0; at < 600 && !all(); at++) world.run(100)
  const seconds = E.onlyIf(all(), world.now / 1_000 - 5)
  return { world, seconds, falseDeaths: recorder.falseDeaths }
}

export const bandwidth: E.Experiment = {
  name: 'rapid-bandwidth',
  says: 'measures outgoing bandwidth per member, both when the cluster is idle and when 10 of 1,000 members crash (probe period: 1 s)',
  source: `${PAPER}, table 2`,
  expected:
    'gyre sends at most 0.2 KB/s when idle and 8 KB/s at peak; for memberlist, the paper reports 0.54/0.64 KB/s (mean), 5.6/6.4 KB/s (p99) and 7.4/8.0 KB/s (maximum)',
  takes: { nodes: 1_000, seconds: 60 },
  tiny: { nodes: 50, seconds: 10 },
  measure({ nodes, seconds }, seed) {
    const world = new World({ nodes, seed, protocol: { periodMs: 1_000 } })
    const quiet = rates(world, seconds)
    for (let i = 0; i < Math.max(1, nodes / 100); i++) world.crash(i)
    const busy = rates(world, seconds)
    // Estimate the traffic for a churn rate of one membership change per node per hour. That is
    // `nodes` / 3,600 changes per second, and each change is assumed to cause as much traffic as
    // one crash.
    const events = Math.max(1, nodes / 100)
    const extra = (E.mean(busy) - E.mean(quiet)) * seconds
    const hourly = E.mean(quiet) + (extra / events) * (nodes / 3_600)
    return [
      E.atMost('mean bandwidth when idle (KB/s)', 0.2, E.mean(quiet)),
      E.atMost(
        'mean bandwidth when each node causes one membership change per hour (KB/s)',
        0.3,
        hourly,
      ),
      E.ungated('p99 bandwidth after the crashes (KB/s)', E.percentile(busy, 0.99)),
      E.atMost('peak bandwidth after the crashes (KB/s)', 8, Math.max(...busy)),
    ]
  },
}

/** Runs the cluster and returns the kilobytes sent, with one sample per member per second. */
function rates(world: World, seconds: number): number[] {
  const samples: number[] = []
  const before = new Float64Array(world.nodes)
  for (const i of world.running()) before[i] = world.engine(i).counters.bytesSent
  for (let second = 0; second < seconds; second++) {
    world.run(1_000)
    for (const i of world.running()) {
      const now = world.engine(i).counters.bytesSent
      samples.push((now - before[i]) / 1_000)
      before[i] = now
    }
  }
  return samples
}

export const flipFlop: E.Experiment = {
  name: 'rapid-flip-flop',
  says: 'checks whether membership views flap when 10 of 1,000 members receive no packets for 20 s out of every 40 s, and counts the failed requests and moved slots of a ring with one such host',
  source: `${PAPER}, §7.2`,
  expected:
    'gyre damps the flapping and removes no healthy member; in the paper, memberlist oscillates between 991 and 1,000 members',
  // Changes in the first `settling` minutes are not counted, because flap damping needs time to
  // take effect.
  takes: { nodes: 1_000, faulty: 10, minutes: 15, settling: 5, hosts: 10, seconds: 200 },
  tiny: { nodes: 40, faulty: 1, minutes: 8, settling: 5, hosts: 5, seconds: 160 },
  async measure({ nodes, faulty, minutes, settling, hosts, seconds }, seed) {
    const recorder = new DetectionRecorder({ nodes, seed })
    const { world, anomalous } = recorder
    for (let i = 0; i < faulty; i++) anomalous.add(i * 7)
    const swings: number[] = []
    const observer = nodes - 1
    world.observe({
      changed(by, subject, from, to) {
        const counts = by === observer && from !== to && anomalous.has(subject)
        const moved = to === core.FAULTY || from === core.FAULTY
        if (counts && moved) swings.push(world.now)
      },
    })
    world.run(5_000)
    for (let at = 0; at < minutes * 60; at += 40) {
      const heal = world.network.add(Rules.cut({ to: [...anomalous] }))
      world.run(20_000)
      heal()
      world.run(20_000)
    }
    const late = swings.filter((at) => at >= settling * 60_000).length
    const each = late / faulty / ((minutes - settling) / 5)
    // A host that receives nothing cannot know that its peers still run, so it may reclaim its slots in each round.
    const limits = { maxFailed: 0.05, maxMovesPerSlot: seconds / 40 }
    const costs = await measureRequestCosts({ hosts, seconds }, seed, limits, async (service) => {
      for (let at = 0; at < seconds; at += 40) {
        const heal = service.rule(Rules.cut({ to: [0] }))
        await service.sleep(20_000)
        heal()
        await service.sleep(20_000)
      }
    })
    return [
      E.atMost('healthy members removed', 0, recorder.falseDeathsSeenByHealthy),
      E.atMost(
        'membership changes per faulty member in 5 minutes, once the cluster has settled',
        1,
        each,
      ),
      ...costs,
    ]
  },
}

export const heavyLoss: E.Experiment = {
  name: 'rapid-heavy-loss',
  says: 'counts the failed requests and moved slots when one host of a ring loses 80 % of the packets that it sends',
  source: `${PAPER}, §7.2`,
  expected:
    'the host gives up its slots once and stays a member; in the paper, Rapid removes such members, and memberlist does not do so reliably',
  takes: { hosts: 10, seconds: 240, percent: 80 },
  tiny: { hosts: 5, seconds: 120 },
  measure(parameters, seed) {
    // Requests may fail for 30 s, until the host has given up its slots.
    const limits = { maxFailed: 30 / parameters.seconds, maxMovesPerSlot: 2 }
    return measureRequestCosts(parameters, seed, limits, (world) => {
      world.rule(Rules.lose(parameters.percent / 100, { from: [0] }))
    })
  },
}
