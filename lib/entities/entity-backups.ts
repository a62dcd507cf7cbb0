import type { Cluster } from '../index.js'
import {
  type BackupOptions,
  BackupService,
  type ExportResult,
  type ImportResult,
  RecordParts,
  type RowLocation,
  backupServiceOf,
  exportToFile,
  importFromFiles,
} from './backups/index.js'
import { LogBackups } from './logs/log-backups.js'
import { EntityImporter } from './operations/entity-importer.js'
import type { EntityOperations } from './operations/entity-operations.js'
import { normalizeRecord } from './records/record-normalizer.js'
import type { EntityType } from './entity-type.js'

/**
 * Writes all entities of a type to a file, including their logs, alarms and undelivered messages. The
 * entities keep serving calls, so the file is not a snapshot of one moment. If any slot cannot be
 * read, the export fails and writes no file.
 *
 * @example
 * const { exported } = await exportEntities(cluster, 'carts', 'carts.jsonl')
 *
 * @throws GyreError `BACKUP_FAILED`; `BAD_OPTION` if the file exists or this member has not
 * registered the type
 */
export async function exportEntities(
  cluster: Cluster,
  type: string,
  file: string,
  options: BackupOptions = {},
): Promise<ExportResult> {
  return exportToFile(backupServiceOf(cluster, type), type, file, options)
}

/**
 * Imports files that `exportEntities` has written into the stores of their entity types. All files
 * are validated before anything changes, and existing entities are kept unless you set `overwrite`.
 * Pass the files of types that call each other together. Resolves with one result per file.
 *
 * @example
 * const [{ imported, skipped }] = await importEntities(cluster, 'carts.jsonl')
 *
 * @throws GyreError `BACKUP_INVALID`, `BACKUP_FAILED`; `BAD_OPTION` if a file is unreadable or this
 * member has not registered its type
 */
export async function importEntities(
  cluster: Cluster,
  files: string | readonly string[],
  options: BackupOptions = {},
): Promise<ImportResult[]> {
  return importFromFiles(
    normalizeRecord,
    (type) => backupServiceOf(cluster, type),
    [files].flat(),
    options,
  )
}

/**
 * Lets this member take part in exports and imports of a type, until the type's ring closes.
 * @internal
 */
export function serveBackups(
  cluster: Cluster,
  type: EntityType,
  operations: EntityOperations,
  location: RowLocation,
): void {
  const { ring, table, definition, host } = type
  const parts = new RecordParts(ring)
  new BackupService(cluster, {
    ring,
    table,
    location,
    // A member that hosts nothing may run other code than the hosts. Any key leads to a host.
    stateVersion: async () =>
      definition.isHost ? definition.version : (await operations.inspect('version')).ownerVersion,
    logs: new LogBackups(host.pages, (key) => host.room?.grant(ring.slotOf(key), 0, 0)),
    importer: new EntityImporter(ring, host, parts),
    parts,
  }).start()
}
