import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import t, { type Test } from 'tap'
import '../support/children.js'
import { project } from '../package/consumers/project.js'
import { BLOCKS, type Block } from '../docs/blocks.js'
import { Endpoint } from '../support/endpoint.js'
import { freePort } from '../support/free-port.js'
import { noBouncer, noPostgres, startBouncer, startPostgres } from '../support/postgres.js'
import { noRedis, startRedis } from '../support/redis.js'
import { until } from '../support/until.js'

// Runs the code from docs/guides/partitions.md unchanged. Meanwhile, the store restarts, fails
// over, stops responding and rejects writes.

/**
 * The default of `stopAfterMs`. If a member is still writing this long after an outage, it must
 * have renewed its lease.
 */
const LEASE_MS = 2_000
/** Duration of an outage, which is long enough for all earlier leases to expire. */
const TROUBLE_MS = 3_000
/** The documented time within which members resume. */
const RESUME_MS = 5_000
/** A new Redis process grants no lease for the default of `takeAfterMs`, which adds to that time. */
const NEW_REDIS_RESUME_MS = RESUME_MS + 3_000

/** Returns the code block of `document` that contains all `marks`. */
function recipe(document: string, ...marks: string[]): string {
  const found = BLOCKS.find(
    ({ where, code }) => where.startsWith(document) && marks.every((mark) => code.includes(mark)),
  )
  return (found as Block).code
}

/**
 * Matches import statements, which would be duplicated when several code blocks are combined into
 * one module.
 */
const IMPORTS = /^import .*\n/gm

/**
 * Returns the code that defines the guard's `evaluate` as the manual shows it. It adds the commands
 * of a busy service, which keep a dead Redis connection from becoming idle.
 */
function evaluateOf(driver: string): string {
  const code = recipe('docs/guides/entity-stores.md', `from '${driver}'`, 'const evaluate')
  return `const evaluate = await (async () => {
${code.replaceAll(IMPORTS, '')}
return evaluate
})()
setInterval(() => evaluate('return 1', [], []).catch(() => {}), 200)`
}

/**
 * A member process that runs the documented code for a database driver, and continuously writes
 * through the fencing guard.
 */
class Member {
  readonly name: string
  private readonly child: ChildProcess
  private printed = ''
  private wroteAt = -Infinity

  constructor(t: Test, driver: string, env: NodeJS.ProcessEnv, name: string = driver) {
    this.name = name
    const guarded = recipe('docs/guides/fencing.md', driver === 'pg' ? 'sqlGuard()' : 'redisGuard(')
    // Split the code into two parts: the setup that creates the guard, and the code that runs for
    // each write.
    const [, once, each] = /^([^]*?)(const client = [^]*|await guard[^]*)$/.exec(
      guarded.replaceAll(IMPORTS, ''),
    ) as unknown as [string, string, string]
    const program = `import { joinCluster } from 'gyre'
import { redisGuard, sqlGuard } from 'gyre/guards'
const cluster = await joinCluster({ id: 'a' })
cluster.on('fault', (error) => console.log(error.message))
${recipe('docs/guides/partitions.md', `from '${driver}'`)}
const told = ({ reason }) => console.log('acquired:', reason)
ring.settled().then(() => ring.on('acquire', told))
${driver === 'pg' ? '' : evaluateOf(driver)}

const [id, result, text] = [7, 'done', 'done']
const writer = async () => {
${once}
  return async (own) => {
${each}
  }
}
process.on('SIGTERM', () => cluster.leave().then(() => process.exit()))
const write = await writer()
for (;;) {
  const error = await ring.run('ann', write).then(() => {}, (error) => error)
  if (error?.code !== 'NOT_OWNER') console.log(error ? \`\${error.code} \${error.message}\` : 'written')
  await new Promise((resolve) => setTimeout(resolve, 100))
}`
    const dir = project(t, { 'package.json': '{"type":"module"}', 'member.js': program })
    this.child = spawn(process.execPath, [join(dir, 'member.js')], {
      env: { ...process.env, ...env },
    })
    t.teardown(() => this.child.kill('SIGKILL'))
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.on('data', (text) => {
        this.printed += text
        if (/written/.test(text)) this.wroteAt = performance.now()
      })
    }
  }

  /** Whether the member has completed a write since the time `at`. */
  wroteAfter(at: number): boolean {
    if (this.child.exitCode !== null) throw new Error(`it has ended: ${this.printed}`)
    return this.wroteAt > at
  }

  /** Whether the member's output matches `reason`. */
  said(reason: RegExp): boolean {
    return reason.test(this.printed)
  }

  async leave(t: Test): Promise<void> {
    const reasons = [...this.printed.matchAll(/acquired: (\w+)/g)].map(([, reason]) => reason)
    t.same(new Set(reasons), new Set(['kept']), 'the in-memory state is kept')
    t.notOk(this.said(/STALE_TOKEN/), 'no write is rejected as stale')
    this.child.kill('SIGTERM')
    t.same(await once(this.child, 'exit'), [0, null])
  }
}

/**
 * Causes an outage with `befall`, and checks that every member resumes writing after the store has
 * recovered. bench/gate.js reads the durations and their limits from the comments.
 */
async function outlast(
  t: Test,
  members: readonly Member[],
  trouble: string,
  befall: () => unknown,
  limitMs: number = RESUME_MS,
): Promise<void> {
  await befall()
  const backAt = performance.now()
  const back = members.map(async (member) => {
    await until(() => member.wroteAfter(backAt + LEASE_MS), 30_000)
    const tookMs = Math.round(performance.now() - backAt)
    t.comment(`${trouble}: with ${member.name} the member resumes after ${tookMs} of ${limitMs} ms`)
  })
  await t.resolves(Promise.all(back), `every member resumes after ${trouble}`)
}

/** Resolves when all members have stopped writing and have logged `reason`. */
function areRefused(members: readonly Member[], reason: RegExp): Promise<void> {
  return until(() => {
    const leasesEnded = performance.now() - LEASE_MS
    return members.every((member) => !member.wroteAfter(leasesEnded) && member.said(reason))
  })
}

// The tests mostly wait for outages to end, so they run at the same time.
t.jobs = 2

t.test('a member recovers from PostgreSQL outages', { skip: noPostgres }, async (t) => {
  let server = await startPostgres()
  t.teardown(() => server.stop())
  const endpoint = await Endpoint.open(t, () => Number(new URL(server.url).port))
  // Each member uses its own database.
  const databases = ['postgres']
  const sql = async (...statements: readonly string[]): Promise<void> => {
    for (const database of databases) {
      const client = new pg.Client({
        connectionString: server.url.replace('/postgres', `/${database}`),
      })
      await client.connect()
      await client.query('set default_transaction_read_only = off')
      for (const one of statements) await client.query(one)
      await client.end()
    }
  }
  await sql('create role service login', 'create database pooled')
  if (noBouncer === undefined) databases.push('pooled')
  const forAll = 'grant create on schema public to service'
  await sql(forAll, 'create table jobs (id int, result text)', 'grant all on jobs to service')
  const env = { PGHOST: '127.0.0.1', PGUSER: 'service' }
  const ours = { ...env, PGPORT: String(endpoint.port), PGDATABASE: 'postgres' }
  const members = [new Member(t, 'pg', ours)]
  if (noBouncer === undefined) {
    const bouncer = await startBouncer(endpoint.port, 'service')
    t.teardown(() => bouncer.stop())
    const pooled = { ...env, PGPORT: String(bouncer.port), PGDATABASE: 'pooled' }
    members.push(new Member(t, 'pg', pooled, 'PgBouncer'))
  } else t.pass('behind PgBouncer', { skip: noBouncer })
  await outlast(t, members, 'its start', () => {
    return until(() => members.every((member) => member.wroteAfter(0)))
  })

  const restart = async (): Promise<void> => {
    await server.down()
    await sleep(TROUBLE_MS)
    await server.up()
  }
  await outlast(t, members, 'a restart', restart)
  await outlast(t, members, 'two restarts', () => restart().then(restart))
  await outlast(t, members, 'silent connections', () => endpoint.silence())
  await outlast(t, members, 'a hanging server', async () => {
    server.hang(true)
    await sleep(TROUBLE_MS)
    server.hang(false)
  })
  const readOnly = 'default_transaction_read_only'
  await outlast(t, members, 'a time without writes', async () => {
    await sql(`alter system set ${readOnly} = on`, 'select pg_reload_conf()')
    await areRefused(members, /read-only transaction/)
    await sql(`alter system reset ${readOnly}`, 'select pg_reload_conf()')
  })
  await outlast(t, members, 'a time without rights', async () => {
    await sql('alter table gyre_leases owner to gyre')
    await areRefused(members, /permission denied/)
    await sql('alter table gyre_leases owner to service')
  })
  await outlast(t, members, 'a full disk', async () => {
    await sql(
      `create function fill() returns trigger language plpgsql as
        $$ begin raise 'No space left on device' using errcode = 'disk_full'; end $$`,
      'create trigger fill before insert on gyre_leases execute function fill()',
    )
    await areRefused(members, /No space left/)
    await sql('drop trigger fill on gyre_leases')
  })
  await outlast(t, members, 'a failover from a host that hangs', async () => {
    const old = server
    const standby = await startPostgres(old)
    t.teardown(async () => {
      old.hang(false)
      await old.stop()
    })
    old.hang(true)
    server = standby
    await standby.promote()
  })
  for (const member of members) await member.leave(t)
})

t.test('a member recovers from Redis outages', { skip: noRedis }, async (t) => {
  const ports = [await freePort(), await freePort()]
  const servers = [await startRedis(ports[0]), await startRedis(ports[1])]
  t.teardown(() => Promise.all(servers.map((server) => server.stop())))
  let primary = 0
  const endpoint = await Endpoint.open(t, () => ports[primary])
  const url = `redis://127.0.0.1:${endpoint.port}`
  const members = ['@redis/client', 'ioredis'].map((driver, database) => {
    return new Member(t, driver, { REDIS_URL: `${url}/${database}` })
  })
  const allAct = (): boolean => members.every((member) => member.wroteAfter(0))
  await outlast(t, members, 'its start', () => until(allAct))

  const restart = async (): Promise<void> => {
    await servers[0].stop()
    await sleep(TROUBLE_MS)
    servers[0] = await startRedis(ports[0])
  }
  const outlastNewProcess = (trouble: string, befall: () => unknown): Promise<void> => {
    return outlast(t, members, trouble, befall, NEW_REDIS_RESUME_MS)
  }
  // The server keeps its data in the first outage, so each member finds its own expired leases.
  await outlastNewProcess('a restart', () => servers[0].restart(TROUBLE_MS + LEASE_MS))
  await outlastNewProcess('two restarts', () => restart().then(restart))
  await outlast(t, members, 'silent connections', () => endpoint.silence())
  await outlast(t, members, 'a hanging server', async () => {
    servers[0].hang(true)
    await sleep(TROUBLE_MS)
    servers[0].hang(false)
  })
  await outlast(t, members, 'a time without rights', async () => {
    await command(ports[0], 'ACL SETUSER default -eval')
    await areRefused(members, /NOPERM/)
    await command(ports[0], 'ACL SETUSER default +@all')
  })
  await outlast(t, members, 'a full memory', async () => {
    await command(ports[0], 'CONFIG SET maxmemory 1')
    await areRefused(members, /OOM/)
    await command(ports[0], 'CONFIG SET maxmemory 0')
  })
  /** Replicates all data to the other server, and promotes that server to primary. */
  const failOver = async (beforePromotion?: () => unknown): Promise<void> => {
    const [from, to] = [ports[primary], ports[1 - primary]]
    await command(to, `REPLICAOF 127.0.0.1 ${from}`)
    await until(async () => (await command(to, 'INFO replication')).includes('link_status:up'))
    await beforePromotion?.()
    await command(to, 'REPLICAOF NO ONE')
    primary = 1 - primary
  }
  await outlastNewProcess('a failover', async () => {
    await failOver()
    // The old primary becomes a replica, and keeps its client connections open.
    await command(ports[0], `REPLICAOF 127.0.0.1 ${ports[1]}`)
  })
  await outlastNewProcess('a failover from a host that hangs', async () => {
    await failOver()
    servers[1].hang(true)
  })
  servers[1].hang(false)
  await outlastNewProcess('a failover that outlasts the leases', () => {
    return failOver(() => {
      servers[0].hang(true)
      return sleep(TROUBLE_MS)
    })
  })
  servers[0].hang(false)
  for (const member of members) await member.leave(t)
})

/** Sends a command to a Redis server, and resolves with the first chunk of the reply. */
async function command(port: number, words: string): Promise<string> {
  const socket = connect(port, '127.0.0.1')
  socket.write(`${words}\r\n`)
  const [answer] = await once(socket, 'data')
  socket.destroy()
  if (String(answer).startsWith('-')) throw new Error(`${words}: ${answer}`)
  return String(answer)
}
