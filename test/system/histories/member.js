// A member process of the fault-injection test, started and controlled by history.js. The owner of
// a key caches the key's list in memory, appends to it, and writes it to a store before it
// responds.
import { createClient } from '@redis/client'
import { joinCluster } from 'gyre'
import { redisGuard, sqlGuard } from 'gyre/guards'
import { postgresLeases } from 'gyre/postgres'
import { redisLeases } from 'gyre/redis'
import pg from 'pg'
import { report, serveCommands } from '../../support/serve-commands.js'

const { id, bind, seeds, dir, keys, generation, slots, voters, count, careless, postgres, redis } =
  JSON.parse(process.argv[2])

const pool = new pg.Pool({
  ...postgres,
  user: 'gyre',
  database: 'postgres',
  connectionTimeoutMillis: 2_000,
  query_timeout: 2_000,
  idle_in_transaction_session_timeout: 2_000,
})
pool.on('error', () => {})
pool.on('connect', (connection) => void connection.on('error', () => {}))
const client = createClient({
  socket: {
    path: redis,
    socketTimeout: 2_000,
    reconnectStrategy: (tries) => Math.min(50 * tries, 500),
  },
  pingInterval: 1_000,
})
client.on('error', () => {})
await client.connect()
const evaluate = (script, names, args) => client.eval(script, { keys: names, arguments: args })

const cluster = await joinCluster({
  id,
  bind,
  seeds,
  keys,
  keyring: `${dir}/${id}.keys`,
  snapshot: `${dir}/${id}.json`,
})
cluster.on('fault', ({ code }) => report({ fault: code }))

/**
 * Guards the lists in PostgreSQL. The token check, the read and the write happen in one
 * transaction.
 */
const fence = sqlGuard()
async function writeRow(name, token, change) {
  const connection = await pool.connect()
  let failure
  try {
    await connection.query('begin')
    await fence.enter((text, values) => connection.query(text, values), name, token)
    const read = async () => {
      const { rows } = await connection.query('select ids from lists where name = $1', [name])
      return rows[0]?.ids ?? []
    }
    const ids = await change(read)
    await connection.query(
      'insert into lists values ($1, $2) on conflict (name) do update set ids = excluded.ids',
      [name, ids],
    )
    await connection.query('commit')
    return ids
  } catch (error) {
    failure = error
    throw error
  } finally {
    // Passing an error destroys the connection, so that a failed transaction cannot affect the next
    // one.
    connection.release(failure)
  }
}

/**
 * Guards the lists in Redis, where the token check and the command are atomic. Reads carry the
 * fencing token too, so that a previous owner cannot write after this owner has read the list.
 */
const guard = redisGuard(evaluate)
async function writeText(name, token, change) {
  const read = async () => JSON.parse((await guard.run(name, token, 'GET')) ?? '[]')
  const ids = await change(read)
  await guard.run(name, token, 'SET', JSON.stringify(ids))
  return ids
}

const RINGS = {
  loose: { options: { slots: 16 }, write: writeRow },
  voted: { options: { slots, generation, mode: 'majority', voters }, write: writeRow },
  'leased-postgres': {
    options: {
      slots: 16,
      mode: 'lease',
      leases: postgresLeases({ query: (text, values) => pool.query(text, values) }),
    },
    write: writeRow,
  },
  'leased-redis': {
    options: { slots: 16, mode: 'lease', leases: redisLeases({ evaluate }) },
    write: writeText,
  },
}

/**
 * The intervals during which this member owned each key, measured on the monotonic clock that all
 * processes share. The start time is read after the call to `owns()`, and the end time is read
 * before the call. An interval therefore never overstates ownership.
 */
const spans = new Map()
const ended = []
const now = () => Number(process.hrtime.bigint()) / 1e6
function sampleOwnership() {
  for (const [name, ring] of Object.entries(rings)) {
    for (const key of keysOf(name)) {
      const before = now()
      const what = `${name}/${key}`
      const span = spans.get(what)
      if (ring.owns(key)) spans.set(what, { what, from: span?.from ?? now(), to: before })
      else if (span !== undefined) {
        ended.push(span)
        spans.delete(what)
      }
    }
  }
}
const keysOf = (name) =>
  name === 'loose' ? [] : Array.from({ length: count }, (_, i) => `list ${i}`)

const rings = {}
for (const [name, { options, write }] of Object.entries(RINGS)) {
  const ring = (rings[name] = cluster.ring(name, options))
  /** The cached lists, each with the fencing token under which it was read. */
  const lists = new Map()
  const last = new Map()
  const add = async (key, added, own) => {
    const { token } = own
    const held = lists.get(key)
    lists.delete(key)
    const ids = await write(`${name}/${key}`, token, async (read) => {
      const isFresh = held?.token === token || (careless && held !== undefined)
      return [...(isFresh ? held.ids : await read()), added]
    }).catch((error) => {
      // If a clock was ahead in the past, the store may have seen a higher fencing token than the
      // members would generate on their own.
      if (error.code === 'STALE_TOKEN') ring.reportStaleToken(error.seen)
      throw error
    })
    lists.set(key, { token, ids })
    return ids.length
  }
  ring.route('add').handle(({ key, body, own }) => {
    const done = (last.get(key) ?? Promise.resolve())
      .catch(() => {})
      .then(() => add(key, body, own))
    last.set(key, done)
    return done
  })
}
setInterval(sampleOwnership, 20)
setInterval(() => report({ acted: [...ended.splice(0), ...spans.values()] }), 250)

const COMMANDS = {
  async add({ ring, key, added }) {
    return rings[ring].route('add').forward(key, added, { timeoutMs: 4_000 })
  },
  weight: ({ weight }) => cluster.setTraits({ weight }),
  voters: ({ ids }) => rings.voted.changeVoters(ids, { timeoutMs: 10_000 }),
  rotate: ({ key }) => cluster.keys.rotate(key),
}
process.on('SIGTERM', async () => {
  await cluster.leave()
  process.exit()
})
serveCommands((command, args) => COMMANDS[command](...args))
