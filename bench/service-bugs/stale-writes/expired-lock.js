// A request takes a lock that expires, reads a list, and writes the list back.
// BUG: the write has no fencing token, so it still succeeds after the lock has passed to another request.
import { randomUUID } from 'node:crypto'
import { BUG, db, join, read, serve } from '../service-kit.js'

const LOCK_MS = 400
await join()
async function add(key, id) {
  const name = randomUUID()
  const [holder, , epoch] = await db('lease', name, LOCK_MS)
  if (holder !== name) throw new Error('the lock is taken')
  const token = BUG ? null : String(epoch)
  await db('set', key, [...(await db('get', key, token)), id], token)
}
serve({ add, read })
