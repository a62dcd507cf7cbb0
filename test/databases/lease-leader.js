// A member of a `lease` ring with one slot, which reports each moment at which it leads.
import { Redis } from 'ioredis'
import pg from 'pg'
import { loadBuild, SHARED_KEYS } from '../../bench/entities/build.js'

const { build, id, seeds, postgres, redis } = JSON.parse(process.argv[2])
const ignore = () => {}

async function openLeases() {
  if (redis !== undefined) {
    const { redisLeases } = await loadBuild(build, ['./redis'])
    return redisLeases({ client: new Redis(redis).on('error', ignore) })
  }
  const { postgresLeases } = await loadBuild(build, ['./postgres'])
  const pool = new pg.Pool({ connectionString: postgres, connectionTimeoutMillis: 2_000 })
  return postgresLeases({ pool: pool.on('error', ignore) })
}

const { joinCluster } = await loadBuild(build, ['.'])
const leases = await openLeases()
const cluster = (await joinCluster({ id, bind: '127.0.0.1:0', keys: SHARED_KEYS, seeds })).on(
  'fault',
  ignore,
)
const ring = cluster.ring('leader', { slots: 1, mode: 'lease', leases })
process.on('disconnect', () => process.exit())
process.send({ endpoint: cluster.self.endpoint })
ring.each(async ({ check, signal, token }) => {
  while (!signal.aborted) {
    // All processes share this clock. It is read first, so that a pause cannot fake an overlap.
    const at = Number(process.hrtime.bigint())
    const isSettled = ring.loads().size === 3 && ring.loads().get(id) === 1
    if (check()) process.send({ id, at, token, isSettled })
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
})
