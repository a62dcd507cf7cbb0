import { type Eviction, isSameHistory, MAX_EVICTIONS, type View } from './view.js'

/**
 * Compares two different views. A history forks only if a minority continues without the other
 * voters. The minority evicts those voters, so the lists of evictions reveal the fork.
 *
 *     1 ── 2 ──┬── 3 evicts c ──── 4              the branch that kept a majority wins
 *              └── 3 evicts a, b ── 4 ── 5 ── 6
 */
export class Lineage {
  /** Returns whether neither view is an ancestor of the other. */
  haveDiverged(one: View, other: View): boolean {
    if (!isSameHistory(one, other) || one.number === other.number) return true
    return this.forkOf(one, other) !== Infinity
  }

  /**
   * Safety rule: a replica only moves forward in its history. If the table has split, the older
   * history wins, and within a history the branch that has kept a majority for longer wins.
   */
  supersedes(other: View, view: View): boolean {
    if (!isSameHistory(view, other)) {
      const [mine, theirs] = [view.history, other.history]
      if (mine.startedAt === theirs.startedAt) return theirs.founder < mine.founder
      return theirs.startedAt < mine.startedAt
    }
    const fork = this.forkOf(view, other)
    const [mine, theirs] = [view, other].map((one) => this.majorityLostIn(one, fork))
    if (mine !== theirs) return mine < theirs
    // If the majorities do not decide, the evictions do, and then the views' numbers and ids.
    const isEvicted = other.evictions.some((eviction) => hasKept(view, eviction))
    if (isEvicted !== view.evictions.some((eviction) => hasKept(other, eviction))) return isEvicted
    return other.number === view.number ? other.id < view.id : other.number > view.number
  }

  /**
   * Safety rule: views that disagree about an eviction are on different branches. Returns the number
   * of the first view about which they disagree, or Infinity if there is none.
   */
  forkOf(one: View, other: View): number {
    const disputed = [
      ...one.evictions.filter((eviction) => contradicts(other, eviction)),
      ...other.evictions.filter((eviction) => contradicts(one, eviction)),
    ]
    return Math.min(...disputed.map(({ removedIn }) => removedIn))
  }

  /**
   * Safety rule: a branch that a minority has decided never replaces a branch of the majority.
   * Returns the number of the first view from `fork` on that a minority decided, or Infinity.
   */
  majorityLostIn({ evictions }: View, fork: number): number {
    const first = evictions.find(({ removedIn, byMinority }) => byMinority && removedIn >= fork)
    return first?.removedIn ?? Infinity
  }
}

export const LINEAGE: Lineage = new Lineage()

/** Returns whether a view still has a voter after another branch has evicted that voter. */
function hasKept({ voters, number }: View, { name, removedIn }: Eviction): boolean {
  return number >= removedIn && voters.some((one) => one.name === name && one.addedIn < removedIn)
}

/** Returns whether an eviction certainly did not happen in the ancestors of a view. */
function contradicts(view: View, eviction: Eviction): boolean {
  const { evictions, number } = view
  const { name, removedIn } = eviction
  const forgottenUpTo = evictions.length < MAX_EVICTIONS ? 0 : evictions[0].removedIn
  if (removedIn <= forgottenUpTo || removedIn > number) return hasKept(view, eviction)
  return !evictions.some((one) => one.name === name && one.removedIn === removedIn)
}
