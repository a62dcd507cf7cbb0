export { redisStore, type RedisClientStoreOptions, type RedisStoreOptions } from './redis-store.js'
export { evaluateOf } from './script-router.js'
