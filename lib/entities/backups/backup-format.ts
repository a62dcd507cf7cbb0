import { createHash } from 'node:crypto'
import { GyreError } from '../../base/error.js'

// docs/operations/entity-backups.md specifies the format that this file reads and writes.

const FORMAT = 'gyre-entities'
const VERSION = 1
const MAX_KEY_BYTES = 1_024
/** A longer line could not be sent to the entity's owner in one message. */
const MAX_LINE_BYTES = 8 * 1_024 * 1_024 - 4_096
const NOT_A_BACKUP = "it was not written by 'gyre entities export'"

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
  private readonly hash = createHash('sha256')

  header(fields: BackupHeader & { readonly cluster: string; readonly exportedAt: string }): string {
    return this.line({ format: FORMAT, version: VERSION, ...fields })
  }

  /** @throws Error if the entity could not be imported again */
  entity({ key, data, wakeAt }: SavedEntity): string {
    const line = this.line({ key, data, wakeAt })
    this.count++
    if (isSavedEntity({ key, data, wakeAt }) && Buffer.byteLength(line) <= MAX_LINE_BYTES)
      return line
    throw new Error(`the row of the key ${JSON.stringify(key)} is invalid or too large`)
  }

  trailer(): string {
    return `${JSON.stringify({ end: true, count: this.count, sha256: this.hash.digest('hex') })}\n`
  }

  private line(fields: object): string {
    const line = `${JSON.stringify(fields)}\n`
    this.hash.update(line)
    return line
  }
}

/**
 * Reads a backup, calls `onEntity` for each entity, and resolves with the header. A truncated or
 * altered file is detected only at its end, so read a file once before you act on its entities.
 * @throws GyreError `BACKUP_INVALID`
 */
export async function decodeBackup(
  name: string,
  chunks: AsyncIterable<Uint8Array>,
  onEntity: (entity: SavedEntity) => void | Promise<void>,
): Promise<BackupHeader> {
  const invalid = (why: string): GyreError => {
    return new GyreError('BACKUP_INVALID', `cannot import ${name}, because ${why}`)
  }
  const hash = createHash('sha256')
  let header: BackupHeader | undefined
  let trailer: Readonly<Record<string, unknown>> | undefined
  let [number, count] = [0, 0]
  for await (const line of linesOf(chunks)) {
    number++
    if (line?.trim() === '') continue
    const fields = parseLine(line)
    if (header === undefined) header = readHeader(fields, invalid)
    else if (trailer !== undefined) throw invalid(`line ${number} follows the end of the backup`)
    else if (fields.end === true) trailer = fields
    else if (isSavedEntity(fields)) {
      count++
      await onEntity({ key: fields.key, data: fields.data, wakeAt: fields.wakeAt })
    } else throw invalid(`line ${number} is damaged or truncated`)
    if (trailer === undefined) hash.update(`${line}\n`)
  }
  if (header === undefined) throw invalid('it is empty')
  if (trailer === undefined) throw invalid(`it is truncated after ${count} entities`)
  if (trailer.count !== count) {
    throw invalid(`it contains ${count} entities, but its last line counts ${trailer.count}`)
  }
  if ('sha256' in trailer && trailer.sha256 !== hash.digest('hex')) {
    throw invalid(
      'it has changed since the export; if you edited it, remove "sha256" from its last line',
    )
  }
  return header
}

function readHeader(
  { format, version, type, stateVersion }: Readonly<Record<string, unknown>>,
  invalid: (why: string) => GyreError,
): BackupHeader {
  if (format !== FORMAT) throw invalid(NOT_A_BACKUP)
  if (version !== VERSION) {
    throw invalid(`it has format version ${version}, but this release of gyre reads ${VERSION}`)
  }
  if (typeof type === 'string' && typeof stateVersion === 'number') return { type, stateVersion }
  throw invalid('its first line is damaged')
}

/** Returns the fields of a line, or no fields if the line is not a JSON object. */
function parseLine(line: string = ''): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(line))
  } catch {
    return {}
  }
}

/**
 * Splits UTF-8 text, or UTF-16 text with a little-endian byte order mark, into lines. Yields
 * undefined and stops if a line is too long. Invalid bytes become NUL, which no valid line contains.
 */
async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string | undefined> {
  let decoder: InstanceType<typeof TextDecoder> | undefined
  let rest = ''
  for await (const chunk of chunks) {
    decoder ??= new TextDecoder(chunk[0] === 0xff ? 'utf-16le' : 'utf-8', { fatal: true })
    const lines = decodeChunk(decoder, chunk).split('\n')
    lines[0] = rest + lines[0]
    rest = lines.pop() as string
    for (const line of lines) {
      yield Buffer.byteLength(line) > MAX_LINE_BYTES ? undefined : line.replace(/\r$/, '')
    }
    if (rest.length > MAX_LINE_BYTES) break
  }
  yield rest.length > MAX_LINE_BYTES ? undefined : rest
}

function decodeChunk(decoder: InstanceType<typeof TextDecoder>, chunk: Uint8Array): string {
  try {
    return decoder.decode(chunk, { stream: true })
  } catch {
    return '\0\n'
  }
}
