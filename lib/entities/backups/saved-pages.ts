// docs/reference/entity-records.md specifies how a backup contains the pages of logs.
import { parseJson } from '../../base/attempt.js'

/** One page of a log. In a backup, the pages of an entity follow the entity's line. */
export interface SavedPage {
  readonly key: string
  /** The name of the log. */
  readonly log: string
  /** The position of the first entry. */
  readonly first: number
  /** The encoded entries. */
  readonly entries: readonly string[]
}

/** The pages of one log that a record names. They are numbered from `from` to `to - 1`. */
export interface NamedPages {
  readonly log: string
  readonly id: string
  readonly from: number
  readonly to: number
}

/** Verifies that the pages that follow a record are exactly the pages that the record names. */
export interface PageCheck {
  /** @throws Error with the reason if the fields are not the next page */
  next(fields: Readonly<Record<string, unknown>>): void
  /** The name of a log of which a page is still missing, if there is one. */
  readonly incompleteLog: string | undefined
}

/** Returns whether a record has format 2, and may therefore contain logs or tasks. */
export function isExtendedRecord(data: string): boolean {
  return membersOf(data).format === 2
}

/** Returns the pages that a record names. An export copies a damaged record, which may name none. */
export function namedPagesOf(data: string): NamedPages[] {
  return Object.entries(Object(membersOf(data).logs)).flatMap(([log, stored]) => {
    const { id, from, to } = Object(stored)
    return from < to ? { log, id, from, to } : []
  })
}

function membersOf(data: string): Readonly<Record<string, unknown>> {
  return data.startsWith('{"format":1,') ? {} : Object(parseJson(data))
}
