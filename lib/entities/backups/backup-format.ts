import { createHash } from 'node:crypto'
import { parseJson } from '../../base/attempt.js'
import { GyreError, errorMessage } from '../../base/error.js'
import { type JsonLine, readJsonLines } from './line-reader.js'
import { type PageCheck, type SavedPage, isExtendedRecord } from './saved-pages.js'

// docs/reference/entity-records.md specifies the format that this file reads and writes.

const FORMAT = 'gyre-entities'
/** Version 2 is used only if a record has a newer format than 1, so that a rollback can read the rest. */
const VERSIONS: readonly unknown[] = [1, 2]
const MAX_KEY_BYTES = 1_024
const NOT_A_BACKUP = "its first line was not written by 'gyre entities export'"
/** The fields of the first line, in the order in which an export writes them. */
const HEADER_FIELDS = ['format', 'version', 'type', 'stateVersion', 'cluster', 'exportedAt']
const ENTITY_FIELDS = `"key" must be a string of 1 to ${MAX_KEY_BYTES} bytes, "data" a string that contains the record, and "wakeAt" absent or a non-negative integer`

type Fields = Readonly<Record<string, unknown>>

/** The fields of the first line that describe the entities. */
export interface BackupHeader {
  readonly type: string
  /** The `version` option of the entity type on the exporting member. */
  readonly stateVersion: number
}

/** One entity. `data` and `wakeAt` are copied unchanged from its row. */
export interface SavedEntity {
  readonly key: string
  readonly data: string
  readonly wakeAt?: number | undefined
  /** Refers to a record in `RecordParts`. `data` is then empty. */
  readonly parts?: { readonly id: string; readonly count: number }
}

/**
 * Validates a record, and returns its canonical form, its wake time and the version of its state.
 * @throws Error with the reason if the record cannot be imported
 */
export type NormalizeRecord = (data: string) => {
  readonly data: string
  readonly wakeAt: number | undefined
  readonly stateVersion: number
  /** Present if the record has logs. */
  readonly pages?: PageCheck
}

/** The result of reading a backup. `stateVersion` is the highest in the header and the records. */
export interface BackupSummary extends BackupHeader {
  /** The number of the first line that has this version. */
  readonly versionLine: number
}

/** Returns whether a value is an entity that every store can hold. */
export function isSavedEntity(value: unknown): value is SavedEntity {
  const { key, data, wakeAt = 0 } = Object(value)
  return (
    [key, data].every(isStorableText) &&
    Buffer.byteLength(key) <= MAX_KEY_BYTES &&
    Number.isSafeInteger(wakeAt) &&
    wakeAt >= 0
  )
}

function isStorableText(text: unknown): boolean {
  return typeof text === 'string' && text !== '' && !text.includes('\0') && text.isWellFormed()
}

/** Produces the lines of a backup. */
export class BackupEncoder {
  count = 0
  /** The first line and the hash of the file for each version, because the version is known last. */
  private readonly variants = VERSIONS.map((version) => {
    return { version, header: '', hash: createHash('sha256') }
  })
  private variant = this.variants[0]

  /** Returns a provisional first line, which must be overwritten with `finalHeader`. */
  header(fields: BackupHeader & { readonly cluster: string; readonly exportedAt: string }): string {
    for (const variant of this.variants) {
      variant.header = `${JSON.stringify({ format: FORMAT, version: variant.version, ...fields })}\n`
      variant.hash.update(variant.header)
    }
    return this.finalHeader
  }

  /** The first line for the entities so far. Its length never changes. */
  get finalHeader(): string {
    return this.variant.header
  }

  /** @throws Error if the entity could not be imported again */
  entity({ key, data, wakeAt }: SavedEntity): string {
    const line = this.line({ key, data, wakeAt })
    this.count++
    if (isExtendedRecord(data)) this.variant = this.variants[1]
    if (isSavedEntity({ key, data, wakeAt })) return line
    throw new Error(`the row of the key ${JSON.stringify(key)} is invalid`)
  }

  page({ key, log, first, entries }: SavedPage): string {
    return this.line({ key, log, first, entries })
  }

  /** Returns a function that forgets the lines that are produced from now on. */
  mark(): () => void {
    const { count, variant, variants } = this
    const hashes = variants.map(({ hash }) => hash.copy())
    return () => {
      Object.assign(this, { count, variant })
      variants.forEach((one, index) => (one.hash = hashes[index]))
    }
  }

  trailer(): string {
    const sha256 = this.variant.hash.digest('hex')
    return `${JSON.stringify({ end: true, count: this.count, sha256 })}\n`
  }

  private line(fields: object): string {
    const line = `${JSON.stringify(fields)}\n`
    for (const { hash } of this.variants) hash.update(line)
    return line
  }
}

/**
 * Reads a backup, and calls `onEntity` for each entity, and then `onPage` for each of its pages. A
 * truncated or altered file is detected only at its end, so read a file once before you act on it.
 * @throws GyreError `BACKUP_INVALID`
 */
export async function decodeBackup(
  name: string,
  chunks: AsyncIterable<Uint8Array>,
  normalize: NormalizeRecord,
  onEntity: (entity: SavedEntity) => void | Promise<void>,
  onPage?: (page: SavedPage) => Promise<void> | undefined,
): Promise<BackupSummary> {
  const invalid = (why: string): GyreError => {
    return new GyreError('BACKUP_INVALID', `cannot import ${name}, because ${why}`)
  }
  // The second hash covers the lines as an export would write them, so reformatting does not change it.
  const [hash, canonicalHash] = [createHash('sha256'), createHash('sha256')]
  let summary: BackupSummary | undefined
  let trailer: Fields | undefined
  let count = 0
  let last: { readonly key: string; readonly pages: PageCheck | undefined } | undefined
  for await (const line of readJsonLines(chunks)) {
    const { number } = line
    if (trailer !== undefined) throw invalid(`line ${number} follows the end of the backup`)
    const fields = parseLine(line)
    if (summary === undefined) {
      summary = { ...readHeader(fields ?? {}, invalid), versionLine: number }
      canonicalHash.update(`${JSON.stringify(fields, HEADER_FIELDS)}\n`)
    } else if (fields === undefined) {
      throw invalid(`line ${number} is damaged: ${line.problem ?? 'it is not one JSON object'}`)
    } else if (fields.entries !== undefined && fields.data === undefined) {
      const { key, log, first, entries } = fields
      const problem = problemOfPage(fields, key === last?.key ? last?.pages : undefined)
      if (problem !== undefined) throw invalid(`line ${number} has an invalid page: ${problem}`)
      canonicalHash.update(`${JSON.stringify({ key, log, first, entries })}\n`)
      await onPage?.({ key, log, first, entries } as SavedPage)
    } else if (last?.pages?.incompleteLog !== undefined) {
      const log = `the log "${last.pages.incompleteLog}" of ${JSON.stringify(last.key)}`
      throw invalid(`a page of ${log} is missing before line ${number}`)
    } else if (fields.end === true) {
      trailer = fields
      continue
    } else {
      const saved = { key: fields.key, data: fields.data, wakeAt: fields.wakeAt ?? undefined }
      if (!isSavedEntity(saved)) throw invalid(`line ${number} is damaged: ${ENTITY_FIELDS}`)
      let record: ReturnType<NormalizeRecord>
      try {
        record = normalize(saved.data)
      } catch (error) {
        throw invalid(`line ${number} has an invalid record: ${errorMessage(error)}`)
      }
      const { data, wakeAt, stateVersion } = record
      if (stateVersion > summary.stateVersion) {
        summary = { type: summary.type, stateVersion, versionLine: number }
      }
      count++
      last = { key: saved.key, pages: record.pages }
      canonicalHash.update(`${JSON.stringify(saved)}\n`)
      await onEntity({ key: saved.key, data, wakeAt })
    }
    hash.update(`${line.text}\n`)
  }
  if (summary === undefined) throw invalid('it is empty')
  if (trailer === undefined) throw invalid(`it is truncated after ${count} entities`)
  if (trailer.count !== count) {
    const counted = JSON.stringify(trailer.count)
    throw invalid(`it contains ${count} entities, but its last line counts ${counted}`)
  }
  const digests: unknown[] = [hash.digest('hex'), canonicalHash.digest('hex')]
  if ('sha256' in trailer && !digests.includes(trailer.sha256)) {
    throw invalid(
      'it has changed since the export; if you edited it, remove "sha256" from its last line',
    )
  }
  return summary
}

function problemOfPage(fields: Fields, check: PageCheck | undefined): string | undefined {
  if (check === undefined) return 'it does not follow the record of its log'
  try {
    return void check.next(fields)
  } catch (error) {
    return errorMessage(error)
  }
}

function readHeader(
  { format, version, type, stateVersion }: Fields,
  invalid: (why: string) => GyreError,
): BackupHeader {
  if (format !== FORMAT) throw invalid(NOT_A_BACKUP)
  if (!VERSIONS.includes(version)) {
    const found = JSON.stringify(version)
    throw invalid(`it has format version ${found}, but this release of gyre reads 1 and 2`)
  }
  if (typeof type === 'string' && typeof stateVersion === 'number') return { type, stateVersion }
  throw invalid('its first line is damaged')
}

/** Returns the fields of a line, or undefined if the line is not a JSON object. */
function parseLine({ text, problem }: JsonLine): Fields | undefined {
  if (problem !== undefined || !text.trimStart().startsWith('{')) return undefined
  return parseJson(text) as Fields | undefined
}
