export { postgresStore, type PostgresStore, type PostgresStoreOptions } from './postgres-store.js'
export * from './query.js'
