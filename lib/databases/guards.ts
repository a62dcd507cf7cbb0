import { GyreError, badOption } from '../base/error.js'
import { checkOptionNames } from '../base/option-validation.js'
import { refusingEviction } from '../base/redis-eviction.js'

/** A fencing token has 63 bits, which is at most 19 decimal digits. */
const TOKEN_DIGITS = 19

/**
 * Validates a fencing token.
 * @throws GyreError `BAD_OPTION` unless the token is a decimal string with a value below 2^63
 */
function checkToken(token: string): void {
  const good = typeof token === 'string' && /^[0-9]{1,19}$/.test(token)
  if (good && BigInt(token) < 2n ** 63n) return
  const got = typeof token === 'string' ? JSON.stringify(token) : typeof token
  throw badOption(`token: expected a fencing token (a decimal string below 2^63), got ${got}`)
}

/** The `STALE_TOKEN` error, thrown when a resource has already seen a higher fencing token. */
export class StaleTokenError extends GyreError {
  /** The highest fencing token that the resource has seen. Pass it to `ring.reportStaleToken()`. */
  readonly seen: string

  constructor(resource: string, token: string, seen: string) {
    super(
      'STALE_TOKEN',
      `stale fencing token for "${resource}": got ${token}, but the store has already seen ${seen}`,
    )
    this.seen = seen
  }
}

/**
 * Runs a Lua script on Redis. With node-redis, use `(script, keys, args) => client.eval(script, {
 * keys, arguments: args })`. With ioredis, use `(script, keys, args) => client.eval(script,
 * keys.length, ...keys, ...args)`.
 */
export type Evaluate<Value = string> = (
  script: string,
  keys: string[],
  args: (string | Value)[],
) => Promise<unknown>

/**
 * Runs Redis commands with fencing. A command is rejected if a higher fencing token has already
 * been used with the same key. Commands with equal tokens can still run twice or out of order, so
 * compare versions instead if a late command must not overwrite a newer value.
 */
export interface RedisGuard<Value = string> {
  /**
   * Runs one command on a key, unless a higher fencing token has been used with that key. The check
   * and the command are atomic. The highest token is stored in a separate key (see `tokenKeyOf`)
   * that remains even if the guarded key expires or is deleted.
   * @param command The Redis command, such as `SET`. The key is inserted before `args`.
   * @returns The command's result. Errors from Redis are rethrown.
   * @throws GyreError `STALE_TOKEN`; `BAD_STORE` if the server has an `allkeys-` eviction policy;
   * `BAD_OPTION` for an invalid token, for more than about 7,990 arguments, or for a key that Redis
   * Cluster cannot guard (see `tokenKeyOf`)
   */
  run(key: string, token: string, command: string, ...args: (string | Value)[]): Promise<unknown>
}

/**
 * Tokens are stored with leading zeros, so that comparing them as strings orders them numerically.
 */
const SCRIPT = `
local seen = redis.call('GET', KEYS[2])
if seen and seen > ARGV[1] then return redis.error_reply('STALETOKEN ' .. seen) end
redis.call('SET', KEYS[2], ARGV[1])
return redis.call(ARGV[2], KEYS[1], unpack(ARGV, 3))
`
const STALE = /STALETOKEN ([0-9]+)/

/**
 * Patterns of Redis errors that come from the guard's script rather than from the user's command.
 * Each pattern is paired with an explanation for the user.
 */
const SCRIPT_ERRORS: readonly (readonly [RegExp, string])[] = [
  [/CROSSSLOT/, 'on Redis Cluster, a guarded key must contain a hash tag, as in {jobs}:7'],
  [
    /too many results to unpack/,
    'too many arguments for one guarded Redis command; split it into several smaller commands',
  ],
]

/**
 * Creates a fencing guard for Redis keys. `evaluate` runs the guard's script on the server. To
 * pass binary arguments in TypeScript, call `redisGuard<Buffer>`.
 *
 * @example
 * const guard = redisGuard((script, keys, args) => client.eval(script, { keys, arguments: args }))
 * await guard.run('jobs:7', own.token, 'SET', 'done')
 */
export function redisGuard(evaluate: Evaluate): RedisGuard
/** Creates a fencing guard whose commands also accept arguments of the type `Value`. */
export function redisGuard<Value>(evaluate: Evaluate<Value>): RedisGuard<Value>
export function redisGuard<Value>(evaluate: Evaluate<Value>): RedisGuard<Value> {
  const runScript = refusingEviction(evaluate, 'fencing tokens')
  return {
    async run(key, token, command, ...args) {
      checkToken(token)
      const digits = token.padStart(TOKEN_DIGITS, '0')
      try {
        return await runScript(SCRIPT, [key, tokenKeyOf(key)], [digits, command, ...args])
      } catch (error) {
        const serverMessage = String(error)
        const [, seen] = STALE.exec(serverMessage) ?? []
        if (seen !== undefined) {
          throw new StaleTokenError(key, token, seen.replace(/^0+(?=[0-9])/, ''))
        }
        const [, hint] = SCRIPT_ERRORS.find(([pattern]) => pattern.test(serverMessage)) ?? []
        if (hint === undefined) throw error
        throw new GyreError('BAD_OPTION', `key "${key}": ${hint} (${serverMessage})`, {
          cause: error,
        })
      }
    },
  }
}

/**
 * Returns the Redis key that stores the fencing token for `key`. A hash tag places both keys in the
 * same Redis Cluster slot. This does not work for keys that contain `}` but no hash tag, such as
 * `a}b` and `{}a`.
 */
export function tokenKeyOf(key: string): string {
  return /\{[^}]+\}/.test(key) ? `${key}:token` : `{${key}}:token`
}

/**
 * Runs one parameterised SQL statement inside the transaction that modifies the resource, like the
 * `query` method of a `pg` client.
 */
export type QueryWithin = (
  text: string,
  values: unknown[],
) => Promise<{ readonly rows: readonly unknown[] }>

export interface SqlGuardOptions {
  /**
   * Name of the table that stores the tokens, optionally with a schema. It may contain letters,
   * digits and underscores.
   * @default 'gyre_guards'
   */
  readonly table?: string | undefined
}

/**
 * A fencing guard for SQL databases. It stores each resource's highest fencing token in the same
 * database as the resource itself.
 */
export interface SqlGuard {
  /** The statement that creates the table if it does not exist. Run it once. */
  readonly schema: string
  /**
   * Checks and records a fencing token for a resource. Call this first in the transaction that
   * modifies the resource, so that transactions with a lower token can no longer commit.
   *
   * Other transactions on the same resource wait until this one finishes. Keep the transaction
   * short, and configure the database to abort one that hangs
   * (`idle_in_transaction_session_timeout` in PostgreSQL).
   * @param resource The name of the guarded resource, such as `jobs/17`. It must have one owner at
   * a time.
   * @throws GyreError `STALE_TOKEN` if a higher token has been recorded, in which case you must
   * roll back, or `BAD_OPTION`
   */
  enter(query: QueryWithin, resource: string, token: string): Promise<void>
}

/**
 * Creates a fencing guard for resources in PostgreSQL 9.5 or later. At the `repeatable read` isolation
 * level, a stale token may first cause a serialisation error, and the retry then fails with `STALE_TOKEN`.
 *
 * @example
 * const guard = sqlGuard()
 * await client.query('begin')
 * await guard.enter((text, values) => client.query(text, values), 'jobs/17', own.token)
 *
 * @throws GyreError `BAD_OPTION`
 */
export function sqlGuard(options: SqlGuardOptions = {}): SqlGuard {
  checkOptionNames({ table: true }, options)
  const { table = 'gyre_guards' } = options
  if (!/^([a-z_][a-z0-9_]*\.)?[a-z_][a-z0-9_]*$/i.test(table)) {
    throw badOption(`table: expected an SQL table name, got ${JSON.stringify(table)}`)
  }
  const enter = `insert into ${table} as guard (resource, token) values ($1, $2::bigint)
    on conflict (resource) do update set token = excluded.token
      where guard.token <= excluded.token
    returning token`
  const seen = `select token::text as token from ${table} where resource = $1`
  return {
    schema: `create table if not exists ${table} (resource text primary key, token bigint not null)`,
    async enter(query, resource, token) {
      checkToken(token)
      const { rows } = await query(enter, [resource, token])
      if (rows.length > 0) return
      const held = await query(seen, [resource])
      const [{ token: higher }] = held.rows as { readonly token: string }[]
      throw new StaleTokenError(resource, token, higher)
    },
  }
}

export interface ObjectGuardOptions {
  /**
   * Sends the HTTP requests. Supply your own function if the store requires signed requests.
   * @default the global `fetch`
   */
  readonly fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined
  /**
   * The header that stores the fencing token with the object. The store must return this header
   * when the object is read. The default works with S3 and compatible stores.
   * @default 'x-amz-meta-gyre-token'
   */
  readonly tokenHeader?: string | undefined
  /**
   * Maximum number of attempts for a write that conflicts with concurrent writes. Range 1…100.
   * @default 8
   */
  readonly tries?: number | undefined
}

/**
 * Writes objects over HTTP, and rejects writes whose fencing token is lower than that of the last
 * write.
 */
export interface ObjectGuard {
  /**
   * Writes an object unless it was last written with a higher fencing token. The guard reads the
   * object's ETag and token with HEAD, and then sends a conditional PUT (`If-Match`, RFC 9110
   * §13.1.1). If the object changed in between, the guard retries.
   *
   * The store must support conditional PUT, and its ETags must change with every write. If ETags
   * are only content hashes (S3 without KMS, MinIO), include a new random id in the content of
   * every write. Otherwise, an ETag can repeat, and a late write can succeed. Concurrent calls with
   * equal tokens take effect in any order. Deleting an object also deletes its token.
   * @param body The content. It is resent on each attempt, so it cannot be a stream.
   * @returns The store's response to the PUT, or to the HEAD if that failed, regardless of its
   * status.
   * @throws GyreError `STALE_TOKEN`, `BUSY` if every attempt conflicted with another write, or
   * `BAD_OPTION` for an invalid token or a store without strong ETags
   */
  put(
    url: string,
    body: string | Uint8Array,
    token: string,
    headers?: Readonly<Record<string, string>>,
  ): Promise<Response>
}

/**
 * HTTP statuses that indicate a concurrent write: 412 Precondition Failed, and 409, which S3
 * returns while another conditional write is in flight.
 */
const CONFLICT_STATUSES: ReadonlySet<number> = new Set([412, 409])
/** The status that S3 returns for an `If-Match` request if the object has been deleted. */
const DELETED = 404

/**
 * Creates a fencing guard for an HTTP object store such as S3.
 *
 * @example
 * const response = await objectGuard().put(url, JSON.stringify(report), own.token)
 *
 * @throws GyreError `BAD_OPTION`
 */
export function objectGuard(options: ObjectGuardOptions = {}): ObjectGuard {
  checkOptionNames({ fetch: true, tokenHeader: true, tries: true }, options)
  const { fetch: send = fetch, tokenHeader = 'x-amz-meta-gyre-token', tries = 8 } = options
  if (!Number.isInteger(tries) || tries < 1 || tries > 100) {
    throw new GyreError('BAD_OPTION', `tries: expected an integer from 1 to 100, got ${tries}`)
  }
  return {
    async put(url, body, token, headers = {}) {
      checkToken(token)
      for (let i = 0; i < tries; i++) {
        const held = await send(url, { method: 'HEAD' })
        if (!held.ok && held.status !== 404) return held
        const seen = held.headers.get(tokenHeader)
        if (seen !== null) checkToken(seen)
        if (seen !== null && BigInt(seen) > BigInt(token))
          throw new StaleTokenError(url, token, seen)
        const unchanged: Record<string, string> = held.ok
          ? { 'if-match': etagOf(url, held) }
          : { 'if-none-match': '*' }
        const written = await send(url, {
          method: 'PUT',
          body: body as string,
          headers: { ...headers, ...unchanged, [tokenHeader]: token },
        })
        const hasConflict =
          CONFLICT_STATUSES.has(written.status) || (held.ok && written.status === DELETED)
        if (!hasConflict) return written
      }
      throw new GyreError(
        'BUSY',
        `cannot write ${url} because all ${tries} attempts conflicted with a concurrent write; retry later or increase the tries option`,
      )
    },
  }
}

function etagOf(url: string, { headers }: Response): string {
  const etag = headers.get('etag')
  if (etag?.startsWith('"')) return etag
  throw badOption(
    `cannot guard ${url} because the store did not return a strong ETag (got ${etag})`,
  )
}
