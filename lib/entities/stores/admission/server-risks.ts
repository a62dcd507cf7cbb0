import { badOption } from '../../../base/error.js'
import { formatValue } from '../../../base/option-validation.js'
import { attached } from '../../../base/package-copies.js'

/**
 * Resolves with a cause and a remedy for each setting of a server that can lose acknowledged writes.
 * Rejects if the settings cannot be read.
 */
export type FindRisks = () => Promise<readonly string[]>

/**
 * Returns the servers on which a type has opened a table without `mayLoseWrites`. They are attached to
 * the type's ring, which reaches a built-in store even through a custom store that wraps it.
 */
export function serversOf(ring: object): Set<FindRisks> {
  return attached(ring, 'entity servers', () => new Set())
}

/** Validates a store's `mayLoseWrites` option, and applies its default. */
export function resolveMayLoseWrites(mayLoseWrites: boolean = false): boolean {
  if (typeof mayLoseWrites === 'boolean') return mayLoseWrites
  throw badOption(`mayLoseWrites: expected a boolean, got ${formatValue(mayLoseWrites)}`)
}
