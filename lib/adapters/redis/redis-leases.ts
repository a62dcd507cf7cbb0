import { createLeaseMethods } from '../../base/lease-batches.js'
import { checkOptionNames } from '../../base/option-validation.js'
import { resolveTimeout } from '../../entities/stores/batching/index.js'
import {
  checkFailoverDetector,
  evaluateOf,
  type RedisClientStoreOptions,
} from '../../entities/stores/redis/index.js'
import type { LeaseStore } from '../../index.js'
import type { Evaluate } from '../guards.js'

export interface RedisLeasesOptions {
  /** Runs a Lua script on the Redis server, usually by calling your client's `eval` method. */
  readonly evaluate: Evaluate
  /**
   * Prefix of the Redis keys. The store uses one key per ring.
   * @default 'gyre:leases:'
   */
  readonly prefix?: string | undefined
}

/** The options of `redisLeases` for a client of ioredis or node-redis. */
export interface RedisClientLeasesOptions
  extends Omit<RedisLeasesOptions, 'evaluate'>, Pick<RedisClientStoreOptions, 'client'> {
  /**
   * How long a script may wait for a response before its connection is replaced, in milliseconds. The range is 1 to 600,000.
   * @default 2,000
   */
  readonly timeoutMs?: number | undefined
}

/**
 * Length of the longest fencing token. Tokens are padded with zeros to this length, so that
 * comparing them as strings orders them numerically.
 */
const TOKEN_DIGITS = 19

/**
 * The Lua script that acquires leases, using the same rules as the PostgreSQL store. Each slot is a
 * hash field that contains the token, the expiry time in milliseconds on the server's clock, and
 * the holder. The arguments are the holder and the lease period, followed by the token, the giver and
 * the slots of each term.
 *
 * If the server's clock is set back, a lease may expire more than one lease period from now. The
 * script shortens such a lease, which would otherwise block the slot until the clock caught up.
 */
const ACQUIRE = `
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local holder = ARGV[1]
local latest = string.format('%.0f', now + ARGV[2])
local granted, seen = {}, ''
for i = 3, #ARGV, 3 do
  local token, giver = ARGV[i], ARGV[i + 1]
  local mine = token .. ' ' .. latest .. ' ' .. holder
  for slot in string.gmatch(ARGV[i + 2], '%S+') do
    local lease = redis.call('HGET', KEYS[1], slot)
    local free = not lease
    if lease then
      local was, ends, who = string.match(lease, '^(%d+) (%d+) (.*)$')
      free = (who == holder and was == token) or (who == giver and was <= token)
        or (tonumber(ends) <= now and was < token)
      if not free and was > seen then seen = was end
      if not free and tonumber(ends) > tonumber(latest) then
        redis.call('HSET', KEYS[1], slot, was .. ' ' .. latest .. ' ' .. who)
      end
    end
    if free then
      redis.call('HSET', KEYS[1], slot, mine)
      granted[#granted + 1] = slot
    end
  end
end
return { seen, granted }
`

/**
 * Creates a Redis or Valkey lease store for rings in `lease` mode, using one hash per ring. Leases
 * expire by the server's clock, so the members' clocks do not need to agree. Each request is
 * processed atomically.
 *
 * If the server loses recent writes in a restart or a failover, it can grant a slot to a second
 * member while the first is still working. The two members can then overlap for up to
 * `stopAfterMs`. Use a fencing guard to protect your data against this.
 *
 * @example
 * const store = redisLeases({ client: new Redis(process.env.REDIS_URL) })
 *
 * @throws GyreError `BAD_OPTION`
 */
export function redisLeases(options: RedisClientLeasesOptions): Required<LeaseStore>
/** Creates the same store from a function that runs scripts, for any other client. */
export function redisLeases(options: RedisLeasesOptions): Required<LeaseStore>
export function redisLeases(
  options: Omit<RedisClientLeasesOptions, 'client'>,
): Required<LeaseStore> {
  checkFailoverDetector((options as RedisClientLeasesOptions)?.client, 'redisLeases')
  const evaluate = evaluateOf(options, 'redisLeases', resolveTimeout(options?.timeoutMs ?? 2_000))
  checkOptionNames<object>({ client: true, evaluate: true, prefix: true, timeoutMs: true }, options)
  const { prefix = 'gyre:leases:' } = options
  return createLeaseMethods(async ({ ring, holder, ttlMs, terms }) => {
    const args = [holder, String(Math.ceil(ttlMs))]
    for (const { token, giver, slots } of terms)
      args.push(token.toString().padStart(TOKEN_DIGITS, '0'), giver, slots.join(' '))
    const found = await evaluate(ACQUIRE, [`${prefix}${ring}`], args)
    const [seen, granted] = found as readonly [string, readonly string[]]
    return { slots: granted.map(Number), seen: BigInt(seen || 0) }
  })
}
