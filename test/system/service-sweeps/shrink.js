import { play } from './play.js'

/** Returns the simplest plan that still has a kind of failure, and that meets the sweep's conditions. */
export async function shrink(gyre, sweep, plan, kind) {
  let [smallest, at, misses] = [plan, 0, 0]
  for (let changes = [...sweep.simplify(plan)]; misses < changes.length;) {
    const candidate = { ...smallest, ...changes[at % changes.length] }
    if (sweep.isAllowed(candidate) && (await play(gyre, sweep, candidate)).failures.has(kind)) {
      smallest = candidate
      changes = [...sweep.simplify(smallest)]
      misses = 0
    } else {
      at++
      misses++
    }
  }
  return smallest
}
