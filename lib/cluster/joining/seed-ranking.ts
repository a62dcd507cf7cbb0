import type { SeedCluster } from '../../membership/conversations/index.js'
import type { Endpoint } from '../../membership/core/index.js'

/** A cluster that lists this many of the seeds is trusted, however many seeds there are. */
const ENOUGH_SEEDS = 3

interface Candidate extends Pick<SeedCluster, 'predecessor'> {
  /** The number of seeds that the cluster lists. */
  readonly listed: number
}

/**
 * Decides which cluster a new process joins first. A stale seed can lead to another cluster of the
 * same name, in which the process would end the member that has its id. The process therefore
 * postpones a cluster that lists few of its seeds or has a live member with its id, and prefers the
 * cluster that lists the most seeds.
 */
export class SeedRanking {
  /** Resolves when the first seed is postponed. */
  readonly doubted: Promise<void>
  private readonly seeds: readonly Endpoint[]
  private readonly postponed = new Map<Endpoint, Candidate>()
  private onDoubt!: () => void
  private isOver = false

  constructor(seeds: readonly Endpoint[]) {
    this.seeds = seeds
    this.doubted = new Promise((resolve) => (this.onDoubt = resolve))
  }

  get hasDoubts(): boolean {
    return this.postponed.size > 0
  }

  /** Returns true if the sync with `seed` should be repeated after the other seeds have responded. */
  postpone(seed: Endpoint, { addresses, predecessor }: SeedCluster): boolean {
    const listed = this.countListed(seed, addresses)
    if (this.isOver || listed === this.seeds.length) return false
    if (predecessor === undefined && this.isLikely(seed, addresses)) return false
    this.postponed.set(seed, { listed, predecessor })
    this.onDoubt()
    return true
  }

  /** Returns whether the cluster behind `seed` lists enough seeds to be this process's cluster. */
  isLikely(seed: Endpoint, addresses: ReadonlySet<Endpoint>): boolean {
    const listed = this.countListed(seed, addresses)
    return 2 * listed > this.seeds.length || listed >= ENOUGH_SEEDS
  }

  /** Returns the postponed seeds, the most likely first. No further seed is postponed. */
  take(): Endpoint[] {
    const ranked = [...this.postponed].toSorted(
      ([, one], [, other]) => this.score(other) - this.score(one),
    )
    this.isOver = true
    this.postponed.clear()
    return ranked.map(([seed]) => seed)
  }

  private countListed(seed: Endpoint, addresses: ReadonlySet<Endpoint>): number {
    return this.seeds.filter((one) => one === seed || addresses.has(one)).length
  }

  private score({ listed, predecessor }: Candidate): number {
    if (predecessor === undefined) return listed
    // A predecessor that has just responded is running, so it is probably a member of another cluster.
    if (this.postponed.get(predecessor)?.predecessor === predecessor)
      return listed - this.seeds.length
    // The other cases only break ties. A predecessor that has crashed is usually still a seed.
    return listed - (this.seeds.includes(predecessor) ? 0.25 : 0.5)
  }
}
