import * as E from './experiment.js'
import { DetectionRecorder } from './detection-recorder.js'

// When a process dies but its host stays up, refused connections reveal the death quickly. This
// experiment measures how quickly, and verifies that firewalls and restarts are not mistaken for
// deaths.

const PERIOD_MS = 12_000
const LOSS = [0, 0.1, 0.3]

/**
 * Kills and restarts one process at a time. Returns, for each kill, the seconds until every member
 * had declared the process faulty.
 */
function killDetectionTimes(nodes: number, kills: number, loss: number, seed: number): number[] {
  const recorder = new DetectionRecorder({ nodes, seed, network: { loss } })
  const { world } = recorder
  const times: number[] = []
  world.run(3_000)
  for (let turn = 0; turn < kills; turn++) {
    const subject = (turn * 5) % nodes
    const at = world.now
    world.kill(subject)
    world.run(PERIOD_MS)
    times.push(recorder.fullyFaulty(subject, at, nodes - 1))
    recorder.forget(subject)
    world.boot(subject, (subject + 1) % nodes)
    world.run(3_000)
  }
  return times
}

/**
 * Puts each member in turn behind a firewall that resets and refuses connections. Returns how often
 * a live member was declared faulty.
 */
function falseDeathsWithFirewalls(
  nodes: number,
  minutes: number,
  loss: number,
  seed: number,
  pauseMs = 0,
): number {
  const recorder = new DetectionRecorder({ nodes, seed, network: { loss } })
  const { world } = recorder
  for (let turn = 0; turn < minutes * 12; turn++) {
    world.refuse(turn % nodes)
    if (pauseMs > 0) world.stall(turn % nodes, pauseMs)
    world.run(4_500)
    world.admit(turn % nodes)
    world.run(500)
  }
  return recorder.falseDeaths
}

/**
 * Kills and quickly restarts processes, and counts how often a restarted process is wrongly
 * declared faulty.
 */
function falseDeathsAfterRestart(nodes: number, turns: number, seed: number): number {
  const recorder = new DetectionRecorder({ nodes, seed })
  const { world } = recorder
  let deaths = 0
  for (let turn = 0; turn < turns; turn++) {
    const subject = turn % nodes
    world.kill(subject)
    world.run(100 + 50 * (turn % 8))
    world.boot(subject, (subject + 1) % nodes)
    // Wait before counting, because rumours about the killed process may still be arriving.
    world.run(3_000)
    const before = recorder.falseDeaths
    world.run(3_000)
    deaths += recorder.falseDeaths - before
  }
  return deaths
}

export const evidence: E.Experiment = {
  name: 'evidence',
  says: 'measures how quickly members detect a killed process by means of refused connections, and checks for false positives',
  source: 'gyre',
  expected:
    'with 32 nodes, every member detects a killed process within 1 s (p50); firewalls and restarts cause no false positives',
  takes: { kills: 40, minutes: 10 },
  tiny: { kills: 2, minutes: 0.2 },
  measure({ kills, minutes }, seed) {
    const rows: E.Row[] = []
    for (const nodes of [3, 8, 32, 128]) {
      const times = killDetectionTimes(nodes, kills, 0, seed)
      const most = nodes === 32 ? 1 : Infinity
      rows.push(
        E.atMost(
          `${nodes} nodes: median time until all members detect a killed process (s)`,
          most,
          E.median(times),
        ),
      )
      rows.push(
        E.ungated(
          `${nodes} nodes: p99 time until all members detect a killed process (s)`,
          E.percentile(times, 0.99),
        ),
      )
    }
    const lossy = killDetectionTimes(32, kills, 0.1, seed)
    rows.push(
      E.ungated(
        '32 nodes, 10 % packet loss: median time until all members detect a killed process (s)',
        E.median(lossy),
      ),
    )
    for (const loss of LOSS) {
      const deaths = falseDeathsWithFirewalls(8, minutes, loss, seed)
      rows.push(
        E.atMost(
          `8 nodes with firewalls and ${100 * loss} % packet loss: false positives`,
          0,
          deaths,
        ),
      )
    }
    // A paused process behind a rejecting firewall is indistinguishable from a dead one, so these
    // rows have no limit.
    for (const pauseMs of [250, 500, 1_000]) {
      const deaths = falseDeathsWithFirewalls(8, minutes, 0, seed, pauseMs)
      rows.push(
        E.ungated(`8 nodes with firewalls and ${pauseMs} ms pauses: false positives`, deaths),
      )
    }
    rows.push(
      E.atMost(
        '8 nodes: false positives after a process restarts',
        0,
        falseDeathsAfterRestart(8, kills, seed),
      ),
    )
    return rows
  },
}
