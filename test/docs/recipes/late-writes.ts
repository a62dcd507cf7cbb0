// Takes one owner of each form through each plan, on real servers, and prints the outcomes as JSON.
// This is a separate process, so that fencing.real.test.ts can run it in a network namespace.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import pg from 'pg'
import { freePort } from '../../support/free-port.js'
import { startPostgres } from '../../support/postgres.js'
import { startRedis } from '../../support/redis.js'
import { until } from '../../support/until.js'
import { playBucket } from './bucket.js'
import { type Form, SCHEMA, sqlOf, TOKENS_ONLY, VERSIONED, withBug } from './fencing-code.js'
import { type WriteFault, WriteProxy } from './write-proxy.js'

const [folder, namespace] = process.argv.slice(2)
const OUTAGE_MS = 7_500
const MAX_ATTEMPTS = 100
const FORMS: Record<string, Form> = {
  ...VERSIONED,
  ...TOKENS_ONLY,
  'no tombstone': withBug(
    VERSIONED.ioredis,
    "redis.call('DEL', KEYS[1])",
    "return redis.call('DEL', unpack(KEYS)) + 1",
  ),
  'no previous ETag': withBug(VERSIONED.objects, '{ value, previous }', '{ value }'),
  'no random id': withBug(TOKENS_ONLY.objectGuard, 'id: Math.random()', 'token'),
}

const postgres = await startPostgres(undefined, { max_connections: 200 })
const ports = {
  postgres: Number(new URL(postgres.url).port),
  redis: await freePort(),
  bucket: await freePort(),
}
const redis = await startRedis(ports.redis)
const bucket = playBucket()
await once(bucket.server.listen(ports.bucket, '127.0.0.1'), 'listening')
// The observers use Unix sockets, which no fault affects.
const pool = new pg.Pool({
  host: postgres.dir,
  port: ports.postgres,
  user: 'gyre',
  database: 'postgres',
}).on('error', () => {})
const observer = new Redis(redis.path)
const STORED = {
  postgres: async (key: string) =>
    (await pool.query('select value from carts where id = $1', [key])).rows[0]?.value,
  redis: async (key: string) => JSON.parse((await observer.get(key)) ?? 'null'),
  bucket: bucket.get,
}

type Edit = (ids: number[] | null) => unknown
type Owner = Awaited<ReturnType<typeof ownerOf>>

/** The edit is idempotent, as the guide requires for a retry. */
const append =
  (id: number): Edit =>
  (ids) =>
    ids?.includes(id) ? ids : [...(ids ?? []), id]
const remove: Edit = () => null
let modules = 0

async function ownerOf({ store, code }: Form, key: string, port = ports[store]) {
  const env = {
    DATABASE_URL: `postgres://gyre@127.0.0.1:${port}/postgres`,
    REDIS_URL: `redis://127.0.0.1:${port}`,
    BUCKET_URL: `http://127.0.0.1:${port}`,
  }
  const file = join(folder, `owner-${modules++}.mjs`)
  const names = `const process = ${JSON.stringify({ env })}, ring = { route: () => ({ handle() {} }) }`
  writeFileSync(file, `${names}\n${code}\nexport { change }`)
  const { change } = await import(file)
  const own = { token: '7' }
  const attempt = (edit: Edit): Promise<boolean> =>
    change(key, own, edit).then(
      () => true,
      () => false,
    )
  /** Repeats each edit until it is confirmed. */
  async function confirm(...edits: Edit[]): Promise<void> {
    for (const edit of edits) {
      for (let attempts = 1; !(await attempt(edit)); attempts++) {
        assert.ok(attempts < MAX_ATTEMPTS, `${key}: the owner has not recovered`)
        await sleep(200)
      }
    }
  }
  return { own, attempt, confirm, stored: async () => (await STORED[store](key)) ?? [] }
}

/** Attempts write 2 under a fault, and resolves with whether that write was confirmed. */
type Disturb = (fault: WriteFault) => Promise<boolean>
/** Resolves with the values that the store may contain after the delayed write has arrived. */
type Plan = (owner: Owner, disturb: Disturb, proxy: WriteProxy) => Promise<string[]>

const allowedAfter = (isConfirmed: boolean): string[] => [
  '1,2,3,4,5',
  ...(isConfirmed ? [] : ['1,3,4,5']),
]

function fiveWrites(fault: WriteFault, arrivesAfterRead = false): Plan {
  return async ({ confirm }, disturb, proxy) => {
    await confirm(append(1))
    const isConfirmed = await disturb(fault)
    const third: Edit = async (ids) => {
      if (arrivesAfterRead) await proxy.release()
      return append(3)(ids)
    }
    await confirm(third, append(4), append(5))
    return allowedAfter(isConfirmed)
  }
}

function lateBetween(before: Edit[], after: Edit[], expected: string): Plan {
  return async ({ confirm }, disturb) => {
    await confirm(...before)
    await disturb('delay')
    await confirm(...after)
    return [expected]
  }
}

const PLANS: Record<string, Plan> = {
  'late write': fiveWrites('delay'),
  'late write after a read': fiveWrites('delay', true),
  'lost response': fiveWrites('lose response'),
  reset: fiveWrites('reset'),
  // The key is recreated with its first value, so that a hash of that value repeats too.
  'late write after a recreation': lateBetween([append(1)], [remove, append(1)], '1'),
  'late creation after a deletion': lateBetween([], [append(3), remove], ''),
}

const outcomes: object[] = []

async function record(form: string, plan: string, owner: Owner, allowed: string[]): Promise<void> {
  outcomes.push({ form, plan, allowed, stored: String(await owner.stored()) })
}

async function runThroughProxy(name: string, plan: string): Promise<void> {
  const proxy = new WriteProxy()
  // A transaction takes effect with its commit, which follows the statement with the value.
  const write = name === 'sqlGuard' ? /commit/ : /^PUT|[[,]2\]|set value/
  const port = await proxy.listen(ports[FORMS[name].store], write)
  const owner = await ownerOf(FORMS[name], `${name}: ${plan}`, port)
  const disturb: Disturb = async (fault) => {
    for (let attempts = 0; attempts < MAX_ATTEMPTS; attempts++, await sleep(200)) {
      const isConfirmed = await owner.attempt((ids) => {
        proxy.fault = fault
        return append(2)(ids)
      })
      if (proxy.hasApplied) return isConfirmed
      proxy.fault = undefined
    }
    throw new Error(`${name}: the proxy has not seen the write`)
  }
  const allowed = await PLANS[plan](owner, disturb, proxy)
  await proxy.release()
  await record(name, plan, owner, allowed)
}

const inNamespace = (...command: string[]): string => {
  return execFileSync('ip', ['netns', 'exec', namespace, ...command], { encoding: 'utf8' })
}
const setFirewall = (rule: string): string => {
  return inNamespace(
    'nft',
    `flush ruleset; table inet gyre { chain input { type filter hook input priority 0; ${rule} }; }`,
  )
}
/** Returns the local ports of the closed connections whose data the kernel still retransmits. */
const abandonedPorts = (): string[] => {
  const sockets = inNamespace('ss', '-Htn', 'state', 'fin-wait-1')
  const all = [...sockets.matchAll(/^.*?:(\d+)/gm)].map(([, port]) => port)
  return all.filter((port) => !Object.values(ports).includes(Number(port)))
}

/** Drops packets during write 2, so that the kernel itself delivers that write late. */
async function runPacketLoss(names: string[]): Promise<void> {
  // The owners start in turn, because loading a client can block another's handshake past its timeout.
  const owners: Owner[] = []
  for (const name of names) owners.push(await ownerOf(FORMS[name], name))
  await Promise.all(owners.map(({ confirm }) => confirm(append(1))))
  setFirewall(`tcp dport { ${Object.values(ports)} } drop;`)
  const attempts = Promise.all(owners.map(({ attempt }) => attempt(append(2))))
  await sleep(OUTAGE_MS)
  // TCP's backoff normally delays these connections for long enough, but not on a slow machine.
  setFirewall(`tcp sport { ${abandonedPorts()} } drop;`)
  const confirmed = await attempts
  await Promise.all(owners.map(({ confirm }) => confirm(...[3, 4, 5].map(append))))
  setFirewall('')
  await until(() => sleep(1_000).then(() => abandonedPorts().length === 0), 120_000)
  // A server closes an abandoned connection only after it has executed the last command.
  await until(() => inNamespace('ss', '-Htn', 'state', 'close-wait') === '', 60_000)
  for (const [at, name] of names.entries()) {
    await record(name, 'packet loss', owners[at], allowedAfter(confirmed[at]))
  }
}

/** Migrates the data of 0.3.0, and moves keys between old and new processes, as a deploy does. */
async function runMigration(name: string, old: Form): Promise<void> {
  const pairOf = (key: string) => Promise.all([old, FORMS[name]].map((form) => ownerOf(form, key)))
  const [existing, created] = [await pairOf(`${name} old`), await pairOf(`${name} new`)]
  await existing[0].confirm(append(1))
  if (old.store === 'postgres') await pool.query(sqlOf('CHANGELOG.md'))
  await created[1].confirm(append(1))
  for (const [at, owners] of [existing, created.toReversed()].entries()) {
    for (const id of [2, 3, 4, 5]) {
      const { own, confirm } = owners[(id + 1) % 2]
      own.token = `${10 + id}`
      await confirm(append(id))
    }
    await record(name, `migration of ${['an old', 'a new'][at]} key`, owners[0], allowedAfter(true))
  }
}

try {
  await pool.query(
    'create table carts (id text primary key, value jsonb not null, token bigint not null)',
  )
  await runMigration('pg', TOKENS_ONLY.row)
  await runMigration('ioredis', TOKENS_ONLY.redisGuard)
  await pool.query(`drop table carts; ${SCHEMA}`)
  const names = Object.keys(FORMS)
  if (namespace !== undefined) await runPacketLoss(names)
  for (const plan of Object.keys(PLANS)) {
    await Promise.all(names.map((name) => runThroughProxy(name, plan)))
  }
  console.log(JSON.stringify(outcomes))
} finally {
  observer.disconnect()
  await Promise.all([postgres.stop(), redis.stop()])
}
// The manual's clients would reconnect for ever.
process.exit()
