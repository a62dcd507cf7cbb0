import type { EntityRecord } from '../records/entity-record.js'

/**
 * Collects what the objects of one kind, such as an entity's logs, do during one turn. A part never
 * changes the record while the method runs, so a rollback only has to ignore the part.
 */
export interface TurnPart {
  /** Whether `apply` would change the record. */
  readonly hasChanges: boolean
  /** Returns the reason why the turn must be rolled back and repeated, if there is one. */
  obstacle?(): string | undefined
  /** Returns roughly how many bytes `apply` would add to the entity. The number can be negative. */
  growth(): number
  /**
   * Writes the effects of a successful turn to the working copy, and returns whether there were any.
   * It is also called if the method has destroyed the entity.
   */
  apply(record: EntityRecord): boolean
}

/** The class of a part. Its constructor receives the `Turn`, and declares what it needs as `T`. */
export type TurnPartClass<Part extends TurnPart, T = never> = new (turn: T) => Part
