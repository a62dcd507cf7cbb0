import { GyreError } from '../base/error.js'
import { checkOptionNames } from '../base/option-validation.js'
import type { LeaseGrant, LeaseRequest, LeaseStore } from '../index.js'
import type { Evaluate } from './guards.js'

export type { Evaluate }

export interface RedisLeasesOptions {
  readonly evaluate: Evaluate
  /**
   * Prefix of the keys; there is one key for each ring.
   * @default 'gyre:leases:'
   */
  readonly prefix?: string | undefined
}

/**
 * Digits of the longest token. Tokens are stored with leading zeros: texts of one length compare like
 * numbers.
 */
const TOKEN_DIGITS = 19

/**
 * A field of the hash for each slot: token, end of the lease in milliseconds by the server's clock, holder.
 * `LeaseGrants` has the same rules. No lease ends later than its own length from now, unless the server's
 * clock was set back: such a lease is shortened, or nobody could take the slot until the clock has caught up.
 */
const ACQUIRE = `
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local holder, giver, token = ARGV[1], ARGV[2], ARGV[3]
local latest = string.format('%.0f', now + ARGV[4])
local mine = token .. ' ' .. latest .. ' ' .. holder
local granted, seen = {}, ''
for i = 5, #ARGV do
  local lease = redis.call('HGET', KEYS[1], ARGV[i])
  local free = not lease
  if lease then
    local was, ends, who = string.match(lease, '^(%d+) (%d+) (.*)$')
    free = (who == holder and was == token) or (who == giver and was <= token)
      or (tonumber(ends) <= now and was < token)
    if not free and was > seen then seen = was end
    if not free and tonumber(ends) > tonumber(latest) then
      redis.call('HSET', KEYS[1], ARGV[i], was .. ' ' .. latest .. ' ' .. who)
    end
  end
  if free then
    redis.call('HSET', KEYS[1], ARGV[i], mine)
    granted[#granted + 1] = ARGV[i]
  end
end
return { seen, granted }
`

/**
 * A store for rings in mode `lease`: a hash in Redis or Valkey for each ring. The server's clock decides when
 * a lease has ended, so the members' clocks do not matter. All slots of a request are dealt with in one
 * atomic step.
 *
 * A server that loses its latest writes, since it starts again without them or a replica takes over, can
 * grant a slot to a second member while the first one still acts: for at most `stopAfterMs`. Use guards
 * against that.
 * @throws GyreError `BAD_OPTION`
 */
export function redisLeases(options: RedisLeasesOptions): LeaseStore {
  checkOptionNames({ evaluate: true, prefix: true }, options)
  const { evaluate, prefix = 'gyre:leases:' } = options
  if (typeof evaluate !== 'function') {
    throw new GyreError(
      'BAD_OPTION',
      'evaluate: expected a function that runs a Lua script on Redis',
    )
  }
  return {
    async acquire({ ring, holder, giver, token, ttlMs, slots }: LeaseRequest): Promise<LeaseGrant> {
      const digits = token.toString().padStart(TOKEN_DIGITS, '0')
      const args = [holder, giver, digits, String(Math.ceil(ttlMs)), ...slots.map(String)]
      const found = await evaluate(ACQUIRE, [`${prefix}${ring}`], args)
      const [seen, granted] = found as readonly [string, readonly string[]]
      return { slots: granted.map(Number), seen: BigInt(seen || 0) }
    },
  }
}
