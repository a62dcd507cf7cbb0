import type { Cluster } from 'gyre'

/**
 * Counts each user's visits in memory. Any process accepts a visit and forwards it to the process
 * that owns the user. When a process joins or leaves, the counts move to their new owners.
 */
export class Visits {
  /** The visit counts of the slots that this process owns, by slot and then by user. */
  private readonly slots = new Map<number, Map<string, number>>()
  private readonly route

  constructor(cluster: Cluster) {
    const users = cluster.ring('users', { slots: 256 })
    // When a slot moves, `release` serialises its counts and `acquire` restores them on the new
    // owner.
    users.carry({
      release: ({ slot }) => Buffer.from(JSON.stringify([...this.countsOf(slot)])),
      acquire: ({ slot }, state) => {
        const entries = state === undefined ? [] : JSON.parse(Buffer.from(state).toString())
        this.slots.set(slot, new Map(entries as [string, number][]))
      },
    })
    this.route = users.route<null, number>('visit')
    this.route.handle(({ key, own }) => {
      const counts = this.countsOf(own.slot)
      const count = (counts.get(String(key)) ?? 0) + 1
      counts.set(String(key), count)
      return count
    })
  }

  /** Records a visit and resolves with the user's total number of visits. */
  count(user: string): Promise<number> {
    return this.route.forward(user, null)
  }

  private countsOf(slot: number): Map<string, number> {
    const counts = this.slots.get(slot) ?? new Map<string, number>()
    this.slots.set(slot, counts)
    return counts
  }
}
