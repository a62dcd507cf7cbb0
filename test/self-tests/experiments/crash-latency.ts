import type * as core from '../../../lib/membership/core/index.js'
import type { World } from '../../../sim/world/world.js'
import { DetectionRecorder } from './detection-recorder.js'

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
  protocol: Partial<core.EngineOptions> = {},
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
