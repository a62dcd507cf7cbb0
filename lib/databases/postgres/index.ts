export {
  postgresLeases,
  type PostgresLeases,
  type PostgresLeasesOptions,
  type PostgresPoolLeasesOptions,
} from './postgres-leases.js'
export { postgresSeeds, type PostgresSeedsOptions } from './postgres-seeds.js'
export {
  postgresStore,
  type PostgresPoolStoreOptions,
  type PostgresStore,
  type PostgresStoreOptions,
} from './store/index.js'
export type { Query } from './store/index.js'
