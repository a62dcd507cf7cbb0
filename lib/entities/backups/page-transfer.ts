import type { SavedEntity } from './backup-format.js'
import { type BackupEndpoint, MAX_BATCH_LENGTH, type WriteMode } from './backup-service.js'
import { type NamedPages, type SavedPage, namedPagesOf } from './saved-pages.js'

/** How often an export starts an entity again, because its pages have been deleted meanwhile. */
const MAX_ATTEMPTS = 10

/** The file to which an export writes. */
export interface ExportSink {
  write(entity: SavedEntity): Promise<void>
  writePages(pages: readonly SavedPage[]): Promise<void>
  /** Returns a function that removes everything that is written from now on. */
  mark(): () => Promise<void>
}

/**
 * Exports an entity and the pages that its record names. Pages never change, so they match the record
 * however long they take to read. If a trim deletes one of them first, the entity is exported again.
 */
export async function exportWithPages(
  source: BackupEndpoint,
  listed: SavedEntity,
  sink: ExportSink,
): Promise<void> {
  const { key } = listed
  let entity: SavedEntity | undefined = listed
  for (let attempt = 0; entity !== undefined; attempt++) {
    if (attempt === MAX_ATTEMPTS) {
      throw new Error(`the logs of ${JSON.stringify(key)} are trimmed faster than they can be read`)
    }
    const rewind = sink.mark()
    await sink.write(entity)
    const missing = await copyPages(source, entity, sink)
    if (missing === undefined) return
    await rewind()
    entity = (await source.pages({ action: 'reload', key })).entity
    const isNamed = ({ id, from }: NamedPages): boolean => id === missing.id && from <= missing.from
    if (entity !== undefined && namedPagesOf(entity.data).some(isNamed)) {
      const log = `the log "${missing.log}" of ${JSON.stringify(key)}`
      throw new Error(
        `page ${missing.from} of ${log} is missing or damaged; trim the log beyond that page`,
      )
    }
  }
}

/** Resolves with a range whose first page is missing, or with undefined if all pages were copied. */
async function copyPages(
  source: BackupEndpoint,
  { key, data }: SavedEntity,
  sink: ExportSink,
): Promise<NamedPages | undefined> {
  for (const { log, id, from: first, to } of namedPagesOf(data)) {
    for (let from = first; from < to;) {
      const range = { log, id, from, to }
      const { pages = [] } = await source.pages({ action: 'read', key, range })
      if (pages.length === 0) return range
      await sink.writePages(pages)
      from += pages.length
    }
  }
  return undefined
}

/** Stores the pages of imported entities. `flush` must precede the write of their records. */
export class PageImport {
  private readonly target: BackupEndpoint
  /** The unwritten pages of the current entity, by log. It is empty if the entity will be skipped. */
  private readonly ranges = new Map<string, NamedPages>()
  private readonly batch: SavedPage[] = []
  private length = 0

  constructor(target: BackupEndpoint) {
    this.target = target
  }

  /** Resolves with the entity as it must be written after its pages. */
  async start(saved: SavedEntity, mode: WriteMode): Promise<SavedEntity> {
    const { key, data } = saved
    await this.flush()
    this.ranges.clear()
    if (mode === 'wake' || namedPagesOf(data).length === 0) return saved
    const { entity } = await this.target.pages({ action: 'reserve', key, data, mode })
    if (entity === undefined) return saved
    for (const range of namedPagesOf(entity.data)) this.ranges.set(range.log, range)
    return { ...saved, data: entity.data }
  }

  async add(page: SavedPage): Promise<void> {
    if (!this.ranges.has(page.log)) return
    if (this.length > MAX_BATCH_LENGTH || page.log !== this.batch[0]?.log) await this.flush()
    this.batch.push(page)
    this.length += JSON.stringify(page).length
  }

  async flush(): Promise<void> {
    const pages = this.batch.splice(0)
    this.length = 0
    if (pages.length === 0) return
    const [{ key, log }] = pages
    const range = this.ranges.get(log) as NamedPages
    await this.target.pages({ action: 'write', key, range, pages })
    this.ranges.set(log, { ...range, from: range.from + pages.length })
  }
}
