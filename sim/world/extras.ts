import type { Datagram, Observer } from './observer.js'

/**
 * The name that `World.clusterOf` returns for the second cluster. During the warm-up phase, this
 * cluster reuses the addresses of killed members.
 */
export const SECOND_CLUSTER = 'the second cluster'

/**
 * Wraps an observer so that it does not see the events of the temporary warm-up processes, whose
 * indexes start at `nodes`. Checks and measurements keep state for each pair of nodes. Doing so for
 * hundreds of temporary processes would be too expensive.
 */
export function withoutExtras(observer: Observer, nodes: number): Observer {
  const filtered: Observer = { fault: observer.fault?.bind(observer) }
  for (const name of ['booted', 'ended', 'ticking', 'ticked'] as const) {
    const hook = observer[name]?.bind(observer)
    filtered[name] = hook && ((index) => void (index < nodes && hook(index)))
  }
  const isShown = ({ source, target }: Datagram): boolean => source < nodes && target < nodes
  for (const name of ['sent', 'lost', 'arriving', 'arrived'] as const) {
    const hook = observer[name]?.bind(observer)
    filtered[name] = hook && ((datagram) => void (isShown(datagram) && hook(datagram)))
  }
  const changed = observer.changed?.bind(observer)
  const unheard = observer.unheard?.bind(observer)
  const streamed = observer.streamed?.bind(observer)
  return {
    ...filtered,
    changed: changed && ((index, ...change) => void (index < nodes && changed(index, ...change))),
    unheard: unheard && ((source, target) => void (source < nodes && unheard(source, target))),
    streamed: streamed && ((source, ...rest) => void (source < nodes && streamed(source, ...rest))),
    // The `touched` hook needs no filter, because the temporary processes exit before any fault
    // modifies a datagram.
    touched: observer.touched?.bind(observer),
  }
}
