import type { MemberIndex } from '../../../lib/membership/core/index.js'
import type { World } from '../world.js'

/** Maximum number of attempts to send a segment over a lossy link. */
const MAX_ATTEMPTS = 3

/**
 * Delivers a copy of a ring message over the fallback path that members use when UDP is blocked.
 * The path is a direct TCP connection if possible, and otherwise a relay that can connect to both
 * nodes. The message is dropped if neither path exists.
 */
export function detour(world: World, from: number, to: number, bytes: Uint8Array): void {
  const copy = bytes.slice()
  const delayUs = pathDelayUs(world, from, to, bytes.length)
  if (delayUs < 0) return
  world.after(delayUs, () => {
    if (!world.up(to)) return
    const process = world.process(to)
    world.input(process, 0, (now) => {
      process.onMessage?.(from as MemberIndex, copy, true)
      return process.running.schedule(now)
    })
  })
}

/**
 * Returns the delay in microseconds of the direct or relayed path between two nodes. Returns -1 if
 * there is no path.
 */
function pathDelayUs(world: World, from: number, to: number, length: number): number {
  const direct = linkDelayUs(world, from, to, length)
  if (direct >= 0) return direct
  const ours = world.clusterOf(from)
  for (const relay of world.running()) {
    const isStalled = world.truth.stalledUntil[relay] > world.time
    if (relay === from || relay === to || isStalled || world.clusterOf(relay) !== ours) continue
    const there = linkDelayUs(world, from, relay, length)
    const on = there < 0 ? -1 : linkDelayUs(world, relay, to, length)
    if (on >= 0) return there + on
  }
  return -1
}

/**
 * Returns the delay in microseconds of a TCP connection between two nodes. Returns -1 if neither
 * node can open the connection, or if every attempt is lost.
 */
function linkDelayUs(world: World, from: number, to: number, length: number): number {
  if (!canConnect(world, from, to) && !canConnect(world, to, from)) return -1
  for (let i = 0; i < MAX_ATTEMPTS; i++) {
    const delayUs = world.judgeStream(from, to, length)
    if (delayUs >= 0) return delayUs
  }
  return -1
}

/** Returns true if node `from` could open a TCP connection to node `to`. */
export function canConnect(world: World, from: number, to: number): boolean {
  const isThere = world.up(to) && world.hiddenAt(world.endpointOf(to)) < 0
  return isThere && world.streamsOf(to).answers === 'takes' && world.network.opens(from, to)
}
