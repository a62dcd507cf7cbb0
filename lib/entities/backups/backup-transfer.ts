import { randomUUID } from 'node:crypto'
import { type FileHandle, open, readlink, rename, rm, stat } from 'node:fs/promises'
import { dirname, isAbsolute, sep } from 'node:path'
import { GyreError, badOption, describeSystemError, errorMessage } from '../../base/error.js'
import { checkOption, checkOptionNames } from '../../base/option-validation.js'
import {
  BackupEncoder,
  type NormalizeRecord,
  type SavedEntity,
  decodeBackup,
} from './backup-format.js'
import {
  type BackupEndpoint,
  MAX_BATCH_ENTITIES,
  MAX_BATCH_LENGTH,
  type WriteMode,
} from './backup-service.js'
import { requestPatiently } from './owner-scan.js'
import { type ExportSink, PageImport, exportWithPages } from './page-transfer.js'
import { withLargeRecords } from './part-transfer.js'
import { type SavedPage, namedPagesOf } from './saved-pages.js'

/** Options of `exportEntities` and `importEntities`. */
export interface BackupOptions {
  /**
   * Whether an export replaces an existing file, and whether an import replaces existing entities. An
   * import then retries their running methods, aborts their tasks, and resets their receipts to those in
   * the file, so that a restored sender can deliver its messages again.
   * @default false
   */
  readonly overwrite?: boolean | undefined
  /**
   * Stops the operation between two batches.
   * @default none
   */
  readonly signal?: AbortSignal | undefined
}

/** The result of `exportEntities`. */
export interface ExportResult {
  /** The number of entities in the file. */
  readonly exported: number
  /** Present if the export has started again because Redis has changed its server. `exported` then counts some keys more than once. */
  readonly hasRepeatedKeys?: true
}

/** The result of `importEntities` for one file. */
export interface ImportResult {
  /** The entity type that the file contains. */
  readonly type: string
  /** The number of entities that the store now holds as they are in the file. */
  readonly imported: number
  /** The number of entities that were left unchanged, because they exist with different contents. */
  readonly skipped: number
}

const CHUNK_BYTES = 256 * 1_024

/**
 * Writes all entities of a type to a file. The file appears only once it is complete and durable.
 * @throws GyreError `BAD_OPTION`, `BACKUP_FAILED`
 */
export async function exportToFile(
  source: BackupEndpoint,
  type: string,
  path: string,
  options: BackupOptions,
): Promise<ExportResult> {
  checkArguments([path], options)
  await checkDestination(path, options)
  const destination = await followLinks(path)
  const partial = `${destination}.${randomUUID().slice(0, 8)}.partial`
  const file = await open(partial, 'wx', 0o600).catch((cause: unknown) => {
    throw unwritable(path, cause)
  })
  try {
    const result = await writeBackup(withLargeRecords(source), type, file, options).finally(() =>
      file.close(),
    )
    await rename(partial, destination)
    await syncDirectory(dirname(destination))
    return result
  } catch (cause) {
    await rm(partial, { force: true })
    throw failure(`the export of "${type}" failed, and ${path} was not written`, cause)
  }
}

async function checkDestination(path: string, { overwrite }: BackupOptions): Promise<void> {
  const stats = await stat(path).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code !== 'ENOENT') throw unwritable(path, cause)
  })
  if (stats === undefined) return
  if (!stats.isFile()) throw badOption(`${path} is not a regular file; choose another path`)
  if (overwrite) return
  throw badOption(`${path} already exists; choose another file, or set overwrite (--overwrite)`)
}

/** Returns the file to which a path finally points. `checkDestination` has ruled out a cycle. */
async function followLinks(path: string): Promise<string> {
  const target = await readlink(path).catch(() => undefined)
  if (target === undefined) return path
  // The path is not normalised, because the meaning of `..` depends on links among the folders.
  return followLinks(isAbsolute(target) ? target : `${dirname(path)}${sep}${target}`)
}

async function writeBackup(
  source: BackupEndpoint,
  type: string,
  file: FileHandle,
  { signal }: BackupOptions,
): Promise<ExportResult> {
  const encoder = new BackupEncoder()
  const { cluster, stateVersion } = await source.describe()
  const exportedAt = new Date().toISOString()
  let size = 0
  const append = async (text: string): Promise<void> => {
    signal?.throwIfAborted()
    const bytes = Buffer.from(text)
    for (let at = 0; at < bytes.length;) {
      at += (await file.write(bytes, at, bytes.length - at, size + at)).bytesWritten
    }
    size += bytes.length
  }
  const sink: ExportSink = {
    write: (entity) => append(encoder.entity(entity)),
    writePages: (pages) => append(pages.map((page) => encoder.page(page)).join('')),
    mark: () => {
      const [forget, marked] = [encoder.mark(), size]
      return () => {
        forget()
        return file.truncate((size = marked))
      }
    },
  }
  await append(encoder.header({ type, stateVersion, cluster, exportedAt }))
  let hasRepeatedKeys = false
  let cursor: string | undefined
  do {
    const request = { cursor, format: 2 } as const
    const page = await requestPatiently(() => {
      signal?.throwIfAborted()
      return source.read(request)
    })
    const paged = new Set(page.entities.filter(({ data }) => namedPagesOf(data).length > 0))
    const others = page.entities.filter((entity) => !paged.has(entity))
    await append(others.map((entity) => encoder.entity(entity)).join(''))
    for (const entity of paged) await exportWithPages(source, entity, sink)
    hasRepeatedKeys ||= page.continuity === 'restarted'
    cursor = page.cursor
  } while (cursor !== undefined)
  await append(encoder.trailer())
  await file.write(encoder.finalHeader, 0)
  await file.sync()
  return { exported: encoder.count, ...(hasRepeatedKeys && { hasRepeatedKeys }) }
}

/** Makes a rename durable. Windows and some file systems cannot sync a directory. */
async function syncDirectory(path: string): Promise<void> {
  const syncing = open(path, 'r').then((folder) => folder.sync().finally(() => folder.close()))
  await Promise.allSettled([syncing])
}

/** A backup that has been validated. It stays open, so that every pass reads the same file. */
interface CheckedBackup {
  readonly path: string
  readonly file: FileHandle
  readonly normalize: NormalizeRecord
  readonly type: string
  readonly target: BackupEndpoint
  readonly hasWakeTimes: boolean
}

/**
 * Imports files in three passes. The first validates all files, and the second stores the records.
 * Only the third lets alarms and outboxes run, because they could otherwise call an entity that has
 * not been imported yet, and thereby create it with empty state.
 * @throws GyreError `BAD_OPTION`, `BACKUP_INVALID`, `BACKUP_FAILED`
 */
export async function importFromFiles(
  normalize: NormalizeRecord,
  targetOf: (type: string) => BackupEndpoint,
  paths: readonly string[],
  options: BackupOptions,
): Promise<ImportResult[]> {
  checkArguments(paths, options)
  const files: FileHandle[] = []
  try {
    const backups: CheckedBackup[] = []
    for (const path of paths) {
      const file = await open(path, 'r').catch((cause: unknown) => {
        throw unreadable(path, cause)
      })
      files.push(file)
      backups.push(await check(path, file, normalize, targetOf))
    }
    const results: ImportResult[] = []
    const mode = options.overwrite ? 'overwrite' : 'create'
    for (const backup of backups) results.push(await writeEntities(backup, mode, options))
    for (const backup of backups)
      if (backup.hasWakeTimes) await writeEntities(backup, 'wake', options)
    return results
  } finally {
    await Promise.all(files.map((file) => file.close()))
  }
}

async function check(
  path: string,
  file: FileHandle,
  normalize: NormalizeRecord,
  targetOf: (type: string) => BackupEndpoint,
): Promise<CheckedBackup> {
  let hasWakeTimes = false
  const summary = await decodeBackup(path, chunksOf(path, file), normalize, ({ wakeAt }) => {
    hasWakeTimes ||= wakeAt !== undefined
  })
  const { type, stateVersion, versionLine } = summary
  const target = withLargeRecords(targetOf(type))
  const own = await target.describe().catch((cause: unknown) => {
    throw failure(`the import of ${path} could not start`, cause)
  })
  if (stateVersion <= own.stateVersion) return { path, file, normalize, type, target, hasWakeTimes }
  throw new GyreError(
    'BACKUP_INVALID',
    `cannot import ${path}, because line ${versionLine} has version ${stateVersion}, but "${type}" is registered with version ${own.stateVersion}; deploy the newer code first`,
  )
}

async function writeEntities(
  { path, file, normalize, type, target }: CheckedBackup,
  mode: WriteMode,
  { signal }: BackupOptions,
): Promise<ImportResult> {
  let [count, imported, length] = [0, 0, 0]
  const batch: SavedEntity[] = []
  const pages = new PageImport(target)
  const flush = async (): Promise<void> => {
    signal?.throwIfAborted()
    await pages.flush()
    count += batch.length
    length = 0
    imported += (await target.write({ entities: batch.splice(0), mode })).stored
  }
  const add = async (entity: SavedEntity): Promise<void> => {
    if (mode === 'wake' && entity.wakeAt === undefined) return
    if (batch.length === MAX_BATCH_ENTITIES || length + entity.data.length > MAX_BATCH_LENGTH) {
      await flush()
    }
    batch.push(await pages.start(entity, mode))
    length += entity.data.length
  }
  const addPage = (page: SavedPage): Promise<void> => {
    signal?.throwIfAborted()
    return pages.add(page)
  }
  try {
    await decodeBackup(path, chunksOf(path, file), normalize, add, addPage)
    await flush()
    return { type, imported, skipped: count - imported }
  } catch (cause) {
    const message = `the import of ${path} is incomplete, and must be run again: ${errorMessage(cause)}`
    throw new GyreError('BACKUP_FAILED', message, { cause })
  }
}

async function* chunksOf(path: string, file: FileHandle): AsyncGenerator<Uint8Array> {
  const buffer = Buffer.alloc(CHUNK_BYTES)
  for (let position = 0; ;) {
    const { bytesRead } = await file.read(buffer, 0, CHUNK_BYTES, position).catch((cause) => {
      throw unreadable(path, cause)
    })
    if (bytesRead === 0) return
    position += bytesRead
    yield buffer.subarray(0, bytesRead)
  }
}

function checkArguments(paths: readonly unknown[], options: BackupOptions): void {
  checkOptionNames({ overwrite: true, signal: true }, options)
  checkOption('overwrite', { choices: [false, true] }, options.overwrite ?? false)
  if (paths.length > 0 && paths.every((path) => typeof path === 'string' && path !== '')) return
  throw badOption('expected the path of a file')
}

function unwritable(path: string, cause: unknown): GyreError {
  return badOption(`cannot write ${path}: ${describeSystemError(cause)}`)
}

function unreadable(path: string, cause: unknown): GyreError {
  return badOption(`cannot read ${path}: ${describeSystemError(cause)}`)
}

/** Wraps an error, unless it reports a mistake of the caller such as a wrong admin token. */
function failure(what: string, cause: unknown): GyreError {
  if (cause instanceof GyreError && cause.code === 'BAD_OPTION') return cause
  return new GyreError('BACKUP_FAILED', `${what}: ${errorMessage(cause)}`, { cause })
}
