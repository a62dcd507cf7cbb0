import type { View } from '../../lib/entities/stores/replication/index.js'

/**
 * Returns whether the memory store's guarantees permit two different successors of a view. They do
 * only if the voters that have ended could have decided the first successor on their own, because
 * the remaining voters then have no way to learn of it.
 */
export function maySplit({ voters }: View, hasEnded: (name: string) => boolean): boolean {
  const names = voters.map(({ name }) => name).toSorted()
  return 2 * names.filter(hasEnded).length + Number(hasEnded(names[0])) > names.length
}
