import * as core from '../../../lib/membership/core/index.js'
import { World } from '../../../sim/world/world.js'
import * as E from './experiment.js'

/**
 * How long a new member keeps running after all other members have discovered it, in milliseconds.
 * The member then crashes.
 */
const SHORT_LIFE_MS = 100
/** Timeout for each step (join, suspicion and removal), in milliseconds. */
const WAIT_MS = 60_000

export const newcomers: E.Experiment = {
  name: 'newcomer-crash',
  says: 'checks that the crash of a new member is detected as quickly as that of an established member',
  source:
    'SWIM, DSN 2002, §4.3 (round-robin probing, with new members inserted at a random position)',
  expected:
    'after a crash, a new member is suspected as quickly as an established member, with both the "lan" and "memberlist-lan" profiles',
  takes: { nodes: 32, crashes: 100 },
  tiny: { nodes: 8, crashes: 12 },
  measure({ nodes, crashes }, seed) {
    return (['lan', 'memberlist-lan'] as const).flatMap((profile) => {
      const { young, old } = suspicionDelays(profile, nodes, crashes, seed)
      return [
        E.ungated(
          `${profile}: mean time from crash to suspicion for an established member (s)`,
          E.mean(old),
        ),
        E.atMost(
          `${profile}: mean time from crash to suspicion for a new member (s)`,
          1.1 * E.mean(old),
          E.mean(young),
        ),
      ]
    })
  },
}

/**
 * Measures the time in seconds from a crash to the first suspicion. The results are reported
 * separately for crashes of new members (`young`) and of established members (`old`).
 */
function suspicionDelays(
  profile: core.EngineProfile,
  nodes: number,
  crashes: number,
  seed: number,
) {
  const world = new World({ nodes: nodes + 2 * crashes, seed, profile, start: 'empty' })
  let accused = -1
  world.observe({
    changed(_observer, subject, _from, to) {
      if (to === core.SUSPECT) accused = subject
    },
  })
  const live = (): number[] => world.running()
  const converge = (): void => {
    const engines = live().map((index) => world.engine(index))
    world.runUntil(() => engines.every(({ liveCount }) => liveCount === engines.length), WAIT_MS)
  }
  let next = 0
  const join = (): number => {
    world.boot(next, next === 0 ? undefined : live()[0])
    converge()
    return next++
  }
  const crash = (index: number): number => {
    const atMs = world.now
    world.crash(index)
    world.runUntil(() => accused === index, WAIT_MS)
    const seconds = (world.now - atMs) / 1_000
    converge()
    return seconds
  }
  for (let i = 0; i < nodes; i++) join()
  const young: number[] = []
  const old: number[] = []
  for (let i = 0; i < crashes; i++) {
    // Verdicts are aligned with the probe periods, so the crashes would otherwise be aligned too.
    const phaseMs = (137 * i) % world.protocol.periodMs
    world.run(phaseMs)
    const newcomer = join()
    world.run(SHORT_LIFE_MS)
    young.push(crash(newcomer))
    // Another newcomer joins first, so that the cluster keeps its size when an older member crashes.
    join()
    world.run(world.protocol.periodMs * 2 + phaseMs)
    old.push(crash(live()[1]))
  }
  return { young, old }
}
