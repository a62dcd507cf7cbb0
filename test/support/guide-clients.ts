import { readFileSync } from 'node:fs'
import { createClient, createCluster, createSentinel } from '@redis/client'
import { Cluster, Redis } from 'ioredis'
import pg from 'pg'
import postgres from 'postgres'
import type { PostgresPoolStoreOptions } from '../../lib/adapters/postgres/index.js'
import type { RedisClientStoreOptions } from '../../lib/adapters/redis/index.js'

// Creates database clients by running the guide's own code, so that the tests follow the guide.

const GUIDE = readFileSync('docs/guides/entity-stores.md', 'utf8')

function run<T>(expression: string, names: Readonly<Record<string, unknown>>): Promise<T> {
  const body = `return (async () => ({ value: ${expression} }))()`
  const result = new Function(...Object.keys(names), body)(...Object.values(names))
  return (result as Promise<{ value: T }>).then(({ value }) => value)
}

export interface GuidePool {
  readonly pool: PostgresPoolStoreOptions['pool']
  close(): Promise<void>
}

export async function guidePool(library: 'pg' | 'postgres', url: string): Promise<GuidePool> {
  const pattern = new RegExp(`from '${library}'[^]*?const pool = ([^]*?)\\nconst store`)
  const names = { pg, postgres, process: { env: { DATABASE_URL: url } } }
  const pool = await run<pg.Pool | postgres.Sql>(pattern.exec(GUIDE)![1], names)
  return { pool, close: () => (pool instanceof pg.Pool ? pool.end() : pool.end({ timeout: 0 })) }
}

export interface GuideClient {
  readonly client: RedisClientStoreOptions['client']
  close(): unknown
}

/** `ports` are those of the server, the Sentinels or the nodes. Sentinel knows the primary as `main`. */
export async function guideClient(
  library: 'ioredis' | 'node-redis',
  deployment: 'One server' | 'Sentinel' | 'Cluster',
  ports: readonly number[],
): Promise<GuideClient> {
  const cells = new RegExp(`^\\| ${deployment} +\\| \`(.+?)\` +\\| \`(.+?)\``, 'm').exec(GUIDE)!
  const nodes = ports.map((port) => ({ host: '127.0.0.1', port }))
  const client = await run<Redis & { destroy(): unknown }>(cells[library === 'ioredis' ? 1 : 2], {
    Redis,
    Cluster,
    createClient,
    createCluster,
    createSentinel,
    url: `redis://127.0.0.1:${ports[0]}`,
    name: 'main',
    nodes,
    sentinels: nodes,
    sentinelRootNodes: nodes,
    rootNodes: nodes.map((socket) => ({ socket })),
  })
  return { client, close: () => (library === 'ioredis' ? client.disconnect() : client.destroy()) }
}
