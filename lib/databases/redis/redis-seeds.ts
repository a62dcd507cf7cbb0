import { badOption } from '../../base/error.js'
import { checkOptionNames, formatValue } from '../../base/option-validation.js'
import { encodeText, resolveTimeout } from '../batching/index.js'
import { evaluateOf, type RedisClientStoreOptions } from './store/index.js'
import type { Discovery } from '../../index.js'
import type { Evaluate } from '../guards.js'
import { seedRegistry } from '../seed-registry.js'

/** The options of `redisSeeds`. Pass either `client` or `evaluate`. */
export interface RedisSeedsOptions extends Partial<Pick<RedisClientStoreOptions, 'client'>> {
  /** The members that use the same name find each other. Pass the name of the cluster. */
  readonly name: string
  /** Runs a Lua script, for a client other than ioredis and node-redis. */
  readonly evaluate?: Evaluate | undefined
  /**
   * Prefix of the Redis keys. The source uses one key per name.
   * @default 'gyre:seeds:'
   */
  readonly prefix?: string | undefined
  /**
   * How long a script may wait for a response, in milliseconds. The range is 1 to 600,000.
   * @default 2,000
   */
  readonly timeoutMs?: number | undefined
}

/**
 * Each member is a hash field that is named after its endpoint, and that contains the time of the
 * renewal in milliseconds on the server's clock, and the id. An entry from the future expires too,
 * because the server's clock may have been set back.
 */
const WRITE = `
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local replaced = string.match(redis.call('HGET', KEYS[1], ARGV[1]) or '', '^%d+ (.*)$')
redis.call('HSET', KEYS[1], ARGV[1], string.format('%.0f', now) .. ' ' .. ARGV[2])
if ARGV[3] == '0' then return replaced end
local all = redis.call('HGETALL', KEYS[1])
for i = 1, #all, 2 do
  local seen = string.match(all[i + 1], '^(%d+) ')
  if seen and math.abs(now - seen) > tonumber(ARGV[3]) then redis.call('HDEL', KEYS[1], all[i]) end
end
return replaced`
const READ = `
local all, entries = redis.call('HGETALL', KEYS[1]), {}
for i = 1, #all, 2 do
  local seen, id = string.match(all[i + 1], '^(%d+) (.*)$')
  if seen then entries[#entries + 1] = { all[i], id, tonumber(seen) } end
end
table.sort(entries, function(a, b) return a[3] > b[3] end)
return entries`
const REMOVE = `
local entry = redis.call('HGET', KEYS[1], ARGV[1]) or ''
if string.match(entry, '^%d+ (.*)$') == ARGV[2] then redis.call('HDEL', KEYS[1], ARGV[1]) end`

/** The methods with which the clients send a command that a script may not call. */
interface Commands {
  call?(...command: string[]): Promise<unknown>
  sendCommand(...args: unknown[]): Promise<unknown>
}

/**
 * Creates a discovery source that keeps this member's address in a Redis or Valkey hash, and finds the
 * other members there. Members that have joined do not depend on the server.
 *
 * @example
 * await joinCluster({ bind: '0.0.0.0:7946', keys, seeds: [redisSeeds({ client, name: 'shop' })] })
 *
 * @throws GyreError `BAD_OPTION`
 */
export function redisSeeds(options: RedisSeedsOptions): Discovery {
  const timeoutMs = resolveTimeout(options?.timeoutMs ?? 2_000)
  const evaluate = evaluateOf(options, 'redisSeeds', timeoutMs)
  const known = { client: true, evaluate: true, name: true, prefix: true, timeoutMs: true }
  checkOptionNames<object>(known, options)
  const { client, name, prefix = 'gyre:seeds:' } = options
  if (typeof prefix !== 'string')
    throw badOption(`prefix: expected a string, got ${formatValue(prefix)}`)
  const run = async (script: string, ...args: string[]) =>
    evaluate(script, [prefix + encodeText(name)], args)
  return seedRegistry(
    { database: 'Redis', name, timeoutMs },
    {
      write: async (endpoint, id, expiryMs) =>
        (await run(WRITE, endpoint, id, String(expiryMs)))?.toString(),
      read: async () => ((await run(READ)) as unknown[][]).map((entry) => entry.map(String)),
      remove: (endpoint, id) => run(REMOVE, endpoint, id),
      async clientIp() {
        const info = client && (await clientInfo(client as unknown as Commands))
        return / addr=\[?([^\s\]]+)]?:\d+ /.exec(String(info))?.[1]
      },
    },
  )
}

function clientInfo(client: Commands): Promise<unknown> {
  const command = ['CLIENT', 'INFO']
  if (client.call !== undefined) return client.call(...command)
  // In node-redis, a cluster and a Sentinel client take routing arguments before the command.
  if ('masters' in client) return client.sendCommand(undefined, false, command)
  return 'getMasterNode' in client
    ? client.sendCommand(false, command)
    : client.sendCommand(command)
}
