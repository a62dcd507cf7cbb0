export { gateOf } from './pool-drivers.js'
export {
  postgresStore,
  type PostgresPoolStoreOptions,
  type PostgresStore,
  type PostgresStoreOptions,
} from './postgres-store.js'
export * from './query.js'
