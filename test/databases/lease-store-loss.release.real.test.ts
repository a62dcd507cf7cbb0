import { Redis } from 'ioredis'
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import t from 'tap'
import { built, PREVIOUS_RELEASE } from '../released/releases.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { noRedis, startRedis } from '../support/redis.js'
import { until } from '../support/until.js'

// Each process has its own database user, and the test locks out the user of the leader.

/** The ring prefers its members in this order. */
const IDS = ['c', 'a', 'b']

async function openPostgres(t) {
  const server = await startPostgres()
  const admin = new pg.Pool({ connectionString: server.url }).on('error', () => {})
  t.teardown(() => admin.end().then(() => server.stop()))
  for (const id of IDS) await admin.query(`create role ${id} superuser login`)
  return {
    optionsOf: (id) => ({ postgres: server.url.replace('gyre@', `${id}@`) }),
    async lock(id) {
      await admin.query(`alter role ${id} nologin`)
      const sessions = 'pg_stat_activity where usename = $1'
      await admin.query(`select pg_terminate_backend(pid) from ${sessions}`, [id])
    },
    unlock: (id) => admin.query(`alter role ${id} login`),
  }
}

async function openRedis(t) {
  const server = await startRedis()
  const admin = new Redis({ path: server.path })
  t.teardown(() => server.stop())
  t.teardown(() => admin.disconnect())
  for (const id of IDS) await admin.acl('SETUSER', id, 'on', '>secret', '~*', '+@all')
  await admin.acl('SETUSER', 'default', 'off')
  return {
    optionsOf: (id) => ({ redis: { path: server.path, username: id, password: 'secret' } }),
    async lock(id) {
      await admin.acl('SETUSER', id, 'off')
      await admin.client('KILL', 'USER', id)
    },
    unlock: (id) => admin.acl('SETUSER', id, 'on'),
  }
}

async function loseStore(t, open, { older }) {
  const database = await open(t)
  const [seeds, moments] = [[], []]
  const [first, second] = IDS
  for (const id of IDS) {
    const build = older.includes(id) ? built(PREVIOUS_RELEASE) : process.cwd()
    const options = JSON.stringify({ build, id, seeds, ...database.optionsOf(id) })
    const child = fork('test/databases/lease-leader.js', [options], { execArgv: [] })
    t.teardown(() => child.kill('SIGKILL'))
    seeds.push((await once(child, 'message'))[0].endpoint)
    child.on('message', (moment) => moments.push(moment))
  }
  const leads = (wanted) => {
    const from = moments.length
    const isWanted = ({ id, isSettled }) => id === wanted && (isSettled || id !== first)
    return until(() => moments.slice(from).some(isWanted), 90_000)
  }
  await leads(first)
  const lockedAt = performance.now()
  await database.lock(first)
  await leads(second)
  t.comment(`replaced after ${Math.round(performance.now() - lockedAt)} ms`)
  await database.unlock(first)
  await leads(first)
  await sleep(1_000)
  moments.sort((one, other) => one.at - other.at)
  const overlaps = moments.slice(1).filter(({ id, token }, index) => {
    return id !== moments[index].id && BigInt(token) <= BigInt(moments[index].token)
  })
  t.same(overlaps, [], 'no member leads after its successor has started')
}

const CASES = {
  'a leader without access is replaced and returns': { older: [] },
  'a member of the previous release replaces a leader without access': { older: [IDS[1]] },
}

t.jobs = 3
for (const [name, open, skip] of [
  ['PostgreSQL', openPostgres, noPostgres],
  ['Redis', openRedis, noRedis],
]) {
  for (const [title, options] of Object.entries(CASES))
    t.test(`on ${name}, ${title}`, { skip }, (t) => loseStore(t, open, options))
}
