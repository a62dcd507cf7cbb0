export type { Evaluate } from '../guards.js'
export { redisLeases, type RedisLeasesOptions } from './redis-leases.js'
export { redisStore, type RedisStoreOptions } from '../../entities/stores/redis/index.js'
