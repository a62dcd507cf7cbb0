import type { Observer } from '../world/observer.js'
import type { World } from '../world/world.js'
import type { CheckContext } from './check.js'

/** S27: no member of one cluster ever learns of a member of another one. It must observe the extras too. */
export function separationCheck(world: World, report: CheckContext['report']): Observer {
  return {
    changed(observer, subject) {
      // Slots beyond the processes belong to members that corrupted packets have invented.
      if (subject >= world.capacity || world.clusterOf(observer) === world.clusterOf(subject))
        return
      const what = `${world.id(observer)} knows ${world.id(subject)} of ${world.clusterOf(subject)}`
      report('S27', -1, -1, what)
    },
  }
}
