import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import t from 'tap'
import { newKey } from '../../../lib/index.js'
import { POSTGRES_CLIENTS, REDIS_CLIENTS } from '../../support/guide-clients.js'
import { until } from '../../support/until.js'
import { DATABASES, skip } from './databases.js'
import { checkSource } from './source-contract.js'

const keys = newKey()
const timeout = 300_000
t.setTimeout(900_000)
t.jobs = 2

function start(t, { address }, count) {
  return Array.from({ length: count }, () => {
    const args = ['test/databases/seeds/member.js', JSON.stringify({ ...address, keys })]
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    const member = { child, states: [], exited: once(child, 'exit') }
    createInterface({ input: child.stdout }).on('line', (line) => {
      const state = JSON.parse(line)
      Object.assign(member, state)
      if (state.slots) member.states.push(state)
    })
    t.teardown(() => child.kill('SIGKILL'))
    return member
  })
}

function formed(all) {
  return until(
    () =>
      all.every(({ members, ready }) => ready && members === all.length) &&
      all.flatMap(({ slots }) => slots).length === 16,
    90_000,
  )
}

async function add(member) {
  member.child.kill('SIGUSR2')
  await until(() => member.count !== undefined)
  return member.count
}

for (const [name, open] of Object.entries(DATABASES)) {
  t.test(`every supported client works with ${name}`, { skip, timeout }, async (t) => {
    const { address } = await open(t)
    for (const library of address.url ? POSTGRES_CLIENTS : REDIS_CLIENTS) {
      // As for the stores, Sentinel needs ioredis or node-redis 6.
      if (name === 'Sentinel' && library.startsWith('node-redis-')) continue
      await t.test(library, (t) => checkSource(t, library, address))
    }
  })
}

for (const name of ['PostgreSQL', 'PgBouncer', 'Redis', 'Redis Cluster']) {
  t.test(
    `eight processes that start together on ${name} form one cluster`,
    { skip, timeout },
    async (t) => {
      const database = await DATABASES[name](t)
      const first = start(t, database, 8)
      await formed(first)
      t.same([await add(first[0]), await add(first[7])], [1, 2])

      // A suspended process leaves a silent address, which delays the store until its entry has expired.
      first.forEach(({ child }, at) => child.kill(at < 4 ? 'SIGKILL' : 'SIGSTOP'))
      const second = start(t, database, 3)
      await t.resolves(formed(second), 'stale entries do not prevent a new cluster')
      for (const [at, { child, exited }] of second.entries()) {
        child.kill(at === 0 ? 'SIGTERM' : 'SIGINT')
        t.same(await exited, [0, null], 'the process exits by itself')
      }
    },
  )
}

/** PostgreSQL empties an unlogged table after a crash, as a failover to a lagging standby might. */
async function makeVolatile(connectionString) {
  const pool = new pg.Pool({ connectionString })
  await pool.query('alter table gyre_seeds set unlogged').finally(() => pool.end())
}

for (const name of ['PostgreSQL', 'Redis']) {
  for (const fault of ['is down', 'hangs']) {
    t.test(`nothing changes while ${name} ${fault} for a minute`, { skip, timeout }, async (t) => {
      const database = await DATABASES[name](t)
      if (fault === 'hangs') t.teardown(() => database.hang(false))
      const running = start(t, database, 3)
      await formed(running)
      t.equal(await add(running[0]), 1)
      if (database.url) await makeVolatile(database.url)

      for (const { states } of running) states.length = 0
      await (fault === 'hangs' ? database.hang(true) : database.down())
      const late = start(t, database, 2)
      await sleep(60_000)
      t.same(
        running.map(({ states }) => states.length),
        [0, 0, 0],
        'slots and readiness are unchanged',
      )
      t.same(
        running.map((one) => one.SEEDS_UNREADABLE),
        [true, true, true],
      )
      t.same(
        late.map(({ ready }) => ready),
        [false, false],
      )

      // The new members must meet each other before any running member restores its entry.
      const isLost = fault === 'is down'
      if (isLost) for (const { child } of running) child.kill('SIGSTOP')
      await (isLost ? database.up() : database.hang(false))
      if (isLost) await until(() => late.every(({ members }) => members === 2))
      await sleep(1_000)
      for (const { child } of running) child.kill('SIGCONT')
      await formed([...running, ...late])
      t.same(
        late.flatMap(({ states }) => states.filter(({ ready, members }) => ready && members <= 2)),
        [],
      )
      t.same([await add(late[0]), await add(late[1])], [2, 3], 'the new members have the data')
    })
  }
}
