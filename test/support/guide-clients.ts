import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { Redis as IoRedis } from 'ioredis'
import type pg from 'pg'
import type postgres from 'postgres'
import type { PostgresPoolStoreOptions } from '../../lib/databases/postgres/index.js'
import type { RedisClientStoreOptions } from '../../lib/databases/redis/index.js'

// Creates database clients by running the guide's own code, so that the tests follow the guide.

const GUIDE = readFileSync('docs/guides/entity-stores.md', 'utf8')

/** The packages of the supported versions. A name with a number is an alias in extras/older-clients. */
export const POSTGRES_CLIENTS = ['pg', 'postgres', 'postgres-3'] as const
export const REDIS_CLIENTS = [
  'ioredis',
  'ioredis-5',
  'node-redis',
  'node-redis-5',
  'node-redis-4',
] as const
export type PostgresLibrary = (typeof POSTGRES_CLIENTS)[number]
export type RedisLibrary = (typeof REDIS_CLIENTS)[number]

/** Returns the exports of a client library, and installs an older version if necessary. */
export function loadClient(library: PostgresLibrary | RedisLibrary): any {
  if (/\d$/.test(library) && !existsSync(`node_modules/${library}`)) {
    execFileSync(process.execPath, ['build/install-dependencies.js', 'older-clients'])
  }
  const loaded = createRequire(import.meta.url)(
    library === 'node-redis' ? '@redis/client' : library,
  )
  return library.startsWith('postgres') ? (loaded.default ?? loaded) : loaded
}

function run<T>(expression: string, names: Readonly<Record<string, unknown>>): Promise<T> {
  const body = `return (async () => ({ value: ${expression} }))()`
  const result = new Function(...Object.keys(names), body)(...Object.values(names))
  return (result as Promise<{ value: T }>).then(({ value }) => value)
}

export interface GuidePool {
  readonly pool: PostgresPoolStoreOptions['pool']
  close(): Promise<void>
}

export async function guidePool(library: PostgresLibrary, url: string): Promise<GuidePool> {
  const name = library === 'pg' ? 'pg' : 'postgres'
  const pattern = new RegExp(`from '${name}'[^]*?const pool = ([^]*?)\\nconst store`)
  const names = { [name]: loadClient(library), process: { env: { DATABASE_URL: url } } }
  const pool = await run<pg.Pool | postgres.Sql>(pattern.exec(GUIDE)![1], names)
  return { pool, close: () => ('totalCount' in pool ? pool.end() : pool.end({ timeout: 0 })) }
}

export interface GuideClient {
  readonly client: RedisClientStoreOptions['client']
  close(): unknown
}

/** `ports` are those of the server, the Sentinels or the nodes. Sentinel knows the primary as `main`. */
export async function guideClient(
  library: RedisLibrary,
  deployment: 'One server' | 'Sentinel' | 'Cluster',
  ports: readonly number[],
): Promise<GuideClient> {
  const cells = new RegExp(`^\\| ${deployment} +\\| \`(.+?)\` +\\| \`(.+?)\``, 'm').exec(GUIDE)!
  const nodes = ports.map((port) => ({ host: '127.0.0.1', port }))
  const { Redis, Cluster, createClient, createCluster, createSentinel } = loadClient(library)
  // In node-redis 4, a cluster's `connect` does not return the cluster.
  const chainedCluster = (options: object) => {
    const cluster = createCluster(options)
    return { connect: () => cluster.connect().then(() => cluster) }
  }
  const client = await run<IoRedis & { destroy?(): unknown }>(
    cells[library.startsWith('ioredis') ? 1 : 2],
    {
      Redis,
      Cluster,
      createClient,
      createCluster: chainedCluster,
      createSentinel,
      url: `redis://127.0.0.1:${ports[0]}`,
      name: 'main',
      nodes,
      sentinels: nodes,
      sentinelRootNodes: nodes,
      rootNodes: nodes.map((socket) => ({ socket })),
    },
  )
  return { client, close: () => (client.destroy ? client.destroy() : client.disconnect()) }
}
