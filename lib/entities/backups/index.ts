// Export and import of entities, and the parts that they share with the other operations on entities.
// `gyre/entities` runs a `BackupService` for each entity type. The functions that read and write the
// files call the service directly, or through the admin server.
export { BackupService, backupServiceOf, type BackupEndpoint } from './backup-service.js'
export {
  type BackupOptions,
  type ExportResult,
  type ImportResult,
  exportToFile,
  importFromFiles,
} from './backup-transfer.js'
export { addOperations, runOperation } from './operation-registry.js'
export {
  OwnerScan,
  type ScanPosition,
  TIMEOUT_MS,
  limitStoreTime,
  unsupportedBy,
} from './owner-scan.js'
