import { MAX_STALLS, type Membership, type Stall, type View } from './view.js'

/**
 * Collects the followers that primaries have reported as stalled in the current view. The view
 * records the stalls, so that they survive a change of the coordinator.
 */
export class StallReports {
  private readonly name: string
  /** The stalled followers of each primary whose report differs from the view. */
  private readonly changes = new Map<string, readonly string[]>()

  constructor(name: string) {
    this.name = name
  }

  /** Records the report of a primary. Returns whether the report differs from the view. */
  note(primary: string, followers: readonly string[], view: View | undefined): boolean {
    const isChange = String(followersOf(view?.stalls ?? [], primary)) !== String(followers)
    if (isChange) this.changes.set(primary, followers)
    else this.changes.delete(primary)
    return isChange
  }

  /** Returns the current stalls between live replicas, in a canonical order. */
  current(view: View | undefined, { live, stalled }: Membership): Stall[] {
    const stalls = live.flatMap((primary) => {
      const reported = primary === this.name ? stalled : this.changes.get(primary)
      const followers = reported ?? followersOf(view?.stalls ?? [], primary)
      return followers
        .filter((one) => live.includes(one))
        .map((one) => ({ primary, follower: one }))
    })
    return stalls.slice(0, MAX_STALLS)
  }

  clear(): void {
    this.changes.clear()
  }
}

/** Returns the followers from which a primary receives no confirmations. */
export function followersOf(stalls: readonly Stall[], primary: string): string[] {
  return stalls.filter((stall) => stall.primary === primary).map(({ follower }) => follower)
}
