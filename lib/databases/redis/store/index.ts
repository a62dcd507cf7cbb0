export { redisStore, type RedisClientStoreOptions, type RedisStoreOptions } from './redis-store.js'
export { evaluateOf } from './script-router.js'
export { checkFailoverDetector } from './ioredis-client.js'
