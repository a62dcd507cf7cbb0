import type { Prelude } from '../plans/prelude.js'
import type { World } from '../world/world.js'
import type { WorldOptions } from '../world/world-options.js'

/** Each node is restarted this many times in a row, to simulate a crash loop. */
const RESTARTS_IN_A_ROW = 3
/**
 * The length of one warm-up step, in probe periods. A step is long enough for a process to join, or
 * for the cluster to detect a killed process.
 */
const STEP_PERIODS = 5
/**
 * The number of reconnect intervals to wait after a second cluster has taken over the address of a
 * killed member.
 */
const REUSE_RECONNECTS = 3
/**
 * Idle time at the end of the warm-up. By the time the scenario starts, rings must no longer treat
 * the kills in the warm-up as recent failures.
 */
const QUIET_MS = 15_000

/** Returns the number of additional processes that the warm-up phase (the prelude) needs. */
export function extrasOf({ replacements, leaves, reuses }: Prelude): WorldOptions['extras'] {
  return { members: replacements + leaves, strangers: Math.min(reuses, replacements) }
}

/**
 * Runs the warm-up phase, which gives a cluster the history of a long-running deployment. The
 * restarts come first, because a restart erases a node's tombstones. Temporary processes then join
 * and exit one at a time, so that the regular nodes hold a tombstone for each of them. The `pass`
 * callback advances virtual time.
 */
export function playPrelude(world: World, prelude: Prelude, pass: (ms: number) => void): void {
  const { restarts, replacements, leaves, reuses } = prelude
  const { periodMs, reconnectMs } = world.protocol
  const step = (): void => pass(Math.ceil((STEP_PERIODS * periodMs) / 1_000) * 1_000)
  const residents = world.running()
  const seeds = [0, ...world.peersOf(0)]
  step()
  for (let i = 0; i < restarts; i++) {
    const node = residents[Math.floor(i / RESTARTS_IN_A_ROW) % residents.length]
    world.kill(node)
    step()
    world.boot(node, world.peersOf(node).at(0))
    step()
  }
  const members = replacements + leaves
  const strangers: number[] = []
  for (let i = 0; i < members; i++) {
    const extra = world.nodes + i
    world.boot(extra, seeds[i % seeds.length])
    step()
    // This spreads the kills evenly among the graceful leaves.
    const isKilled = (i * replacements) % members < replacements
    if (isKilled) world.kill(extra)
    else world.leave(extra)
    step()
    world.crash(extra)
    if (!isKilled || strangers.length === reuses) continue
    const stranger = world.nodes + members + strangers.length
    world.takeOver(stranger, extra, strangers.at(0))
    strangers.push(stranger)
    pass(REUSE_RECONNECTS * reconnectMs)
  }
  for (const stranger of strangers) world.kill(stranger)
  pass(QUIET_MS)
}
