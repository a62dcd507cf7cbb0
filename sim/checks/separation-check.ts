import type { Observer } from '../world/observer.js'
import type { World } from '../world/world.js'
import type { CheckContext } from './check.js'

/**
 * Verifies that no member of one cluster ever learns of a member of another cluster (S27). Register
 * the returned observer with `observeAll`, so that it also sees the temporary processes of the
 * warm-up phase.
 */
export function separationCheck(world: World, report: CheckContext['report']): Observer {
  return {
    changed(observer, subject) {
      // Corrupted packets can introduce members that do not exist. Such members have an index
      // beyond that of the last process.
      if (subject >= world.capacity || world.clusterOf(observer) === world.clusterOf(subject))
        return
      const what = `"${world.id(observer)}" has discovered "${world.id(subject)}", which belongs to another cluster (${world.clusterOf(subject)})`
      report('S27', -1, -1, what)
    },
  }
}
