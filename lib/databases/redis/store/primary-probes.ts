import { randomUUID } from 'node:crypto'
import type { Evaluate } from '../../guards.js'
import { errorMessage } from '../../../base/error.js'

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
redis.call('HDEL', KEYS[1], '"')
return ''`

// Each marker is first deleted, so that the script fails if the user could not delete it afterwards. A full server
// then also accepts the marker, because it checks its memory only at the first write of a script.
const SET_KEY = `redis.call('DEL', KEYS[2]) return redis.call('SET', KEYS[2], '', 'PX', 60000)`
const DELETE_KEY = `return redis.call('DEL', KEYS[2])`
const SET_FIELD = `redis.call('HDEL', KEYS[1], ARGV[1]) return redis.call('HSET', KEYS[1], ARGV[1], '{}')`
const DELETE_FIELD = `return redis.call('HDEL', KEYS[1], ARGV[1])`

/** Matches any error that a server has sent, as opposed to an error of the client. */
export const SERVER_REPLY: RegExp = /^[A-Z]{3,} /

/**
 * Resolves with the id of the primary that holds `hash`, or with undefined if the connection leads to no
 * primary. The id is empty if the server does not reveal it.
 */
export async function primaryId(evaluate: Evaluate, hash: string): Promise<string | undefined> {
  try {
    return String(await evaluate(PROBE, [hash], []))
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
  hash: string,
): Promise<boolean> {
  try {
    const deletion = await writeMarker(trusted, hash)
    const deleted = Number(await suspect(...deletion).catch(() => 0))
    // A writable replica receives the marker too, but its deletion does not reach the primary.
    const remaining = Number(await trusted(...deletion))
    return deleted === 1 && remaining === 0
  } catch {
    return false
  }
}

/**
 * Writes a marker, and resolves with the script that deletes it. A key is preferred, because it expires. If the
 * server rejects the key, the marker is a field of `hash`, which needs only the permissions of the store itself.
 */
async function writeMarker(evaluate: Evaluate, hash: string): Promise<Parameters<Evaluate>> {
  const name = `probe:${randomUUID()}`
  try {
    // If `hash` has no hash tag, the final tag selects its shard. With both keys, a cluster rejects any other shard.
    const keys = [hash, `${hash}:${name}{${hash}}`]
    await evaluate(SET_KEY, keys, [])
    return [DELETE_KEY, keys, []]
  } catch (error) {
    if (!SERVER_REPLY.test(errorMessage(error))) throw error
    // An unterminated quotation is neither a slot nor the encoded key of an entity.
    const args = [`"${name}`]
    await evaluate(SET_FIELD, [hash], args)
    return [DELETE_FIELD, [hash], args]
  }
}
