/**
 * An entity store in a SQLite file, which all the processes of one host can share.
 *
 * @module
 */
export type { SqliteDatabase } from './driver.js'
export { sqliteStore, type SqliteStoreOptions } from './sqlite-store.js'
