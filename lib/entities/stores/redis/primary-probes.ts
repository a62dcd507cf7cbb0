import { randomUUID } from 'node:crypto'
import type { Evaluate } from '../../../adapters/guards.js'

/**
 * Fails unless the server is a primary, and returns its replication id. If the user may not call `INFO`,
 * the script deletes a field that cannot exist instead, which a replica rejects, and returns no id.
 */
const PROBE = `
local info = redis.pcall('INFO', 'replication')
if type(info) == 'string' and string.find(info, 'role:') then
  if not string.find(info, 'role:master') then return redis.error_reply('READONLY not a primary') end
  return string.match(info, 'master_replid:(%x+)') or ''
end
local reply = redis.pcall('HDEL', KEYS[1], '"')
if type(reply) == 'table' and not string.find(reply.err, 'WRONGTYPE') then return reply end
return ''`

const SET_MARKER = `return redis.call('SET', KEYS[2], '', 'PX', 60000)`
const DELETE_MARKER = `return redis.call('DEL', KEYS[2])`

/**
 * Resolves with the id of the primary that holds `key`, or with undefined if the connection leads to no
 * primary. The id is empty if the server does not reveal it.
 */
export async function primaryId(evaluate: Evaluate, key: string): Promise<string | undefined> {
  try {
    return String(await evaluate(PROBE, [key], []))
  } catch {
    return undefined
  }
}

/**
 * Resolves with true if each connection sees a write of the other, which proves without an id that they lead
 * to one server. If `suspect` leads to another primary, the test changes nothing on that server.
 */
export async function shareWrites(
  trusted: Evaluate,
  suspect: Evaluate,
  key: string,
): Promise<boolean> {
  // If `key` has no hash tag, the final tag selects its shard. With both keys, a cluster rejects any other shard.
  const keys = [key, `${key}:probe:${randomUUID()}{${key}}`]
  try {
    await trusted(SET_MARKER, keys, [])
    const deleted = Number(await suspect(DELETE_MARKER, keys, []))
    // A writable replica receives the marker too, but its deletion does not reach the primary.
    const remaining = Number(await trusted(DELETE_MARKER, keys, []))
    return deleted === 1 && remaining === 0
  } catch {
    return false
  }
}
