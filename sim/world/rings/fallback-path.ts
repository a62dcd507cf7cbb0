import type { MemberIndex } from '../../../lib/core/index.js'
import type { World } from '../world.js'

/** How often a segment that may be lost is sent. */
const MAX_ATTEMPTS = 3

/**
 * Passes a ring's message on where datagrams do not get through: over a stream, else over a third node that
 * has streams with both. Lost if there is no such way. The bytes are copied.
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

/** The delay of the way from one node to another, in microseconds; −1: there is none. */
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

/** The delay of a stream between two nodes, whichever of them can open it; −1: neither. */
function linkDelayUs(world: World, from: number, to: number, length: number): number {
  if (!canConnect(world, from, to) && !canConnect(world, to, from)) return -1
  for (let i = 0; i < MAX_ATTEMPTS; i++) {
    const delayUs = world.judgeStream(from, to, length)
    if (delayUs >= 0) return delayUs
  }
  return -1
}

/** Whether a stream that one node opens to another one would open. */
export function canConnect(world: World, from: number, to: number): boolean {
  const isThere = world.up(to) && world.hiddenAt(world.endpointOf(to)) < 0
  return isThere && world.streamsOf(to).answers === 'takes' && world.network.opens(from, to)
}
