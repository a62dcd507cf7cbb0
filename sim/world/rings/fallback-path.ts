import type { MemberIndex } from '../../../lib/core/index.js'
import type { World } from '../world.js'

/** How often a segment that may be lost is sent. */
const TRIES = 3

/**
 * Passes a ring's message on where datagrams do not get through: over a stream, else over a third node that
 * has streams with both. Lost if there is no such way. The bytes are copied.
 */
export function detour(world: World, from: number, to: number, bytes: Uint8Array): void {
  const kept = bytes.slice()
  const delayUs = wayUs(world, from, to, bytes.length)
  if (delayUs < 0) return
  world.after(delayUs, () => {
    if (!world.up(to)) return
    const process = world.process(to)
    world.input(process, 0, (now) => {
      process.hears?.(from as MemberIndex, kept, true)
      return process.running.schedule(now)
    })
  })
}

/** The delay of the way from one node to another, in microseconds; −1: there is none. */
function wayUs(world: World, from: number, to: number, length: number): number {
  const direct = linkUs(world, from, to, length)
  if (direct >= 0) return direct
  const ours = world.clusterOf(from)
  for (const third of world.running()) {
    const stands = world.truth.stalledUntil[third] > world.time
    if (third === from || third === to || stands || world.clusterOf(third) !== ours) continue
    const there = linkUs(world, from, third, length)
    const on = there < 0 ? -1 : linkUs(world, third, to, length)
    if (on >= 0) return there + on
  }
  return -1
}

/** The delay of a stream between two nodes, whichever of them can open it; −1: neither. */
function linkUs(world: World, from: number, to: number, length: number): number {
  if (!isOpened(world, from, to) && !isOpened(world, to, from)) return -1
  for (let i = 0; i < TRIES; i++) {
    const delayUs = world.judgeStream(from, to, length)
    if (delayUs >= 0) return delayUs
  }
  return -1
}

/** Whether a stream that one node opens to another one would open. */
export function isOpened(world: World, from: number, to: number): boolean {
  const isThere = world.up(to) && world.hiddenAt(world.endpointOf(to)) < 0
  return isThere && world.streamsOf(to).answers === 'takes' && world.network.opens(from, to)
}
