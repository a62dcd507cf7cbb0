export {
  postgresLeases,
  type PostgresLeases,
  type PostgresLeasesOptions,
} from './postgres-leases.js'
export {
  postgresStore,
  type PostgresStore,
  type PostgresStoreOptions,
} from '../../entities/stores/postgres/index.js'
export type { Query } from '../../entities/stores/postgres/index.js'
