export type { Evaluate } from '../guards.js'
export {
  redisLeases,
  type RedisClientLeasesOptions,
  type RedisLeasesOptions,
} from './redis-leases.js'
export { redisSeeds, type RedisSeedsOptions } from './redis-seeds.js'
export { redisStore, type RedisClientStoreOptions, type RedisStoreOptions } from './store/index.js'
