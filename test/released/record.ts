// Records the entity fixtures of a release from its own build, after `npm test -- released` has built it.
//
//     node --import=./test/typescript.mjs test/released/record.ts 3b821f5
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { startPostgres } from '../support/postgres.js'
import { startRedis } from '../support/redis.js'
import { setClock } from './clock.js'
import {
  callRemotely,
  exportBank,
  fillBank,
  inMemory,
  inPostgres,
  inRedis,
  intercept,
  loadModule,
  require,
  runOnSqlite,
  SLOTS,
  withBank,
} from './entity-programs.js'
import { built, fixturesOf } from './releases.js'

/** The kinds of replication messages for which the fixtures must have a sample. */
const REPLICATION_KINDS = `
  greeting, prepare, promise, promise with a proposal, accept, accepted, rejected, report,
  report of copies, outdated, view, view with learners, view with evictions`
  .trim()
  .split(/,\s+/)
const MAX_SEEDS = 200

const [name] = process.argv.slice(2)
const [release, folder] = [built(name), fixturesOf(name)]

function save(file: string, value: unknown): void {
  writeFileSync(join(folder, file), `${JSON.stringify(value, undefined, 2)}\n`)
}

/** Latin-1 preserves every byte, and keeps the JSON within a message readable. */
const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1')

async function recordOperations(): Promise<void> {
  const exchanges: object[] = []
  const results = await callRemotely(release, async (topic, request, send) => {
    const exchange = { topic, request: textOf(request), response: '' }
    exchanges.push(exchange)
    const response = await send(request)
    exchange.response = textOf(response)
    return response
  })
  save('operations.json', { exchanges, results })
}

function kindsOf({ message }: any): string[] {
  if (message === undefined) return ['greeting']
  const { type, accepted, copied, view } = message.body
  const details = [
    accepted && 'with a proposal',
    copied?.length > 0 && 'of copies',
    view?.evictions.length > 0 && 'with evictions',
    view?.slots.some(({ learners }: any) => learners.length > 0) && 'with learners',
  ].filter(Boolean)
  return details.length === 0 ? [type] : details.map((detail) => `${type} ${detail}`)
}

/** Simulates partitions until the replicas have sent every kind of message. */
async function recordReplication(): Promise<void> {
  const { memoryStore } = await loadBuild(release)
  const { simulate } = await loadModule(release, 'dist/sim/index.js')
  // The build does not export its decoders, so they are loaded from the release's sources.
  const codec = 'lib/entities/stores/memory'
  const { FrameReader } = await loadModule(release, `${codec}/frame.ts`)
  const { decodeEnvelope } = await loadModule(release, `${codec}/message-codec.ts`)
  const samples = new Map<string, object>()
  const note = (bytes: Uint8Array): Uint8Array => {
    const means = decodeEnvelope(new FrameReader(bytes, SLOTS))
    for (const kind of kindsOf(means)) {
      if (!samples.has(kind)) samples.set(kind, { kind, bytes: textOf(bytes), means })
    }
    return bytes
  }
  const missing = (): string[] => REPLICATION_KINDS.filter((kind) => !samples.has(kind))
  for (let seed = 1; missing().length > 0; seed++) {
    if (seed > MAX_SEEDS) throw new Error(`no simulation has sent ${missing().join(', ')}`)
    await simulate({ nodes: 4, seed, checks: false }, async (world: any) => {
      const [table] = (await world.joinAll()).map((cluster: any, at: number) => {
        return world.node(at).run(() => {
          const ring = cluster.ring('rows', { slots: SLOTS })
          intercept(ring, ['memory.replicate'], async (_topic, request, send) => {
            // Some responses are lost, so that the replicas retry and compete.
            const response = note(await send(note(request)))
            // A proposer that is cut off leaves an accepted proposal for its successor to find.
            const isCutOff = seed === 1 && textOf(response).includes('"type":"accepted"')
            if (isCutOff) world.partition([[at], [0, 1, 2, 3].filter((other) => other !== at)])
            if (isCutOff || world.now % 5 < 1) throw new Error('the response was lost')
            return response
          })
          return memoryStore().open({ type: 'rows', cluster, ring })
        })
      })
      await world.sleep(5_000)
      await world
        .node(0)
        .run(async () => {
          await table.commit('a', undefined, { etag: 'first', data: 'crème', wakeAt: 1_000 })
          await table.commit('a', 'first')
          await table.commit('a', 'first', null)
        })
        .catch(() => {})
      for (let at = 0; at < 4; at++) {
        const heal = world.partition([[at], [0, 1, 2, 3].filter((other) => other !== at)])
        await world.sleep(2_000 + ((seed * 731 + at * 1_009) % 6_000))
        heal()
        await world.sleep((seed * 397) % 12_000)
      }
    })
  }
  save(
    'replication.json',
    REPLICATION_KINDS.map((kind) => samples.get(kind)),
  )
}

async function recordPostgres(): Promise<void> {
  const { parseRecord } = await loadModule(release, 'lib/entities/records/record-parser.ts')
  const server = await startPostgres()
  const pool = new (require('pg').Pool)({ connectionString: server.url })
  try {
    await withBank(name, release, inPostgres(pool), 'writer', fillBank)
    const dump = execFileSync('pg_dump', ['--column-inserts', '--no-owner', server.url])
    // Comments, session settings and the commands of psql depend on the version of PostgreSQL.
    const statements = String(dump).replaceAll(
      /^(--|\\|SET |SELECT pg_catalog).*\n|^\n(?=\n|--)/gm,
      '',
    )
    writeFileSync(join(folder, 'postgres.sql'), statements.replaceAll(/\n{2,}/g, '\n').trimStart())
    const { rows } = await pool.query(
      "select data from gyre_entities where type <> '' and type not like 'gyre:%' order by type, key",
    )
    save(
      'records.json',
      rows.map(({ data }: any) => ({ data, means: parseRecord(data) })),
    )
  } finally {
    await pool.end()
    await server.stop()
  }
}

/** Saves the commands that recreate the contents of Redis. */
async function recordRedis(): Promise<void> {
  const server = await startRedis()
  const client = new (require('ioredis').Redis)({ path: server.path })
  const commandOf: Record<string, (key: string) => Promise<string[]>> = {
    string: async (key) => ['set', key, await client.get(key)],
    hash: async (key) => ['hset', key, ...Object.entries<string>(await client.hgetall(key)).flat()],
    // ZRANGE puts each member before its score, whereas ZADD expects the score first.
    zset: async (key) => [
      'zadd',
      key,
      ...(await client.zrange(key, 0, -1, 'WITHSCORES')).toReversed(),
    ],
  }
  try {
    await withBank(name, release, inRedis(client), 'writer', fillBank)
    const commands = []
    for (const key of (await client.keys('*')).sort()) {
      commands.push(await commandOf[await client.type(key)](key))
    }
    save('redis.json', commands)
  } finally {
    client.disconnect()
    await server.stop()
  }
}

setClock('writer')
mkdirSync(folder, { recursive: true })
// The export fails if its files exist, which protects the fixtures that are already recorded.
await withBank(name, release, inMemory, 'writer', async (bank) => {
  await fillBank(bank)
  await exportBank(bank, folder)
})
await recordPostgres()
await recordRedis()
mkdirSync(join(folder, 'sqlite'))
await runOnSqlite('writer', name, release, join(folder, 'sqlite/entities.db'))
await recordOperations()
await recordReplication()
