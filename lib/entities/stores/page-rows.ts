import { hashKey, keyOfHash } from '../../rings/placement/index.js'

// The pages of a type's logs are the rows of a second table in the same store. No listing of the
// entities therefore contains a page, and no entity key can collide with a page key.

/** The start of the `type` under which a table of pages is opened. */
export const PAGES_PREFIX = 'gyre:pages:'

/** A page key contains the hash of its entity's key, because the key itself may be too long. */
export function pageKey(entityKey: string, logId: string, number: number): string {
  return `${hashKey(entityKey) >>> 0}/${logId}/${number}`
}

/** Returns a routing key that has the same slot as the entity to which a page belongs. */
export function routingKeyOf(key: string): number {
  return keyOfHash(Number.parseInt(key) | 0)
}
