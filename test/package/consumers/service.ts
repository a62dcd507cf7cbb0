// A typical user program. test/package/projects.release.real.test.ts compiles it with compiler settings that are
// common in users' projects.
import { schedule } from 'gyre/cron'
import { sqlGuard } from 'gyre/guards'
import { httpOnRing } from 'gyre/http'
import { openSwarm } from 'gyre/hyperswarm'
import { postgresLeases } from 'gyre/postgres'
import { redisLeases } from 'gyre/redis'
import { Ring } from 'gyre/ring'
import { simulate } from 'gyre/sim'
import { sqliteStore } from 'gyre/sqlite'
import { joinCluster, type ClusterOptions } from 'gyre'

/**
 * These values may be undefined. Under `exactOptionalPropertyTypes`, they can be passed as options
 * only if the option types include `undefined`.
 */
const { ZONE: zone, ROLE: role, DSN } = process.env as Record<string, string | undefined>
const options: ClusterOptions = { bind: '127.0.0.1:0', zone }

export async function main(): Promise<void> {
  const cluster = await joinCluster(options)
  cluster.on('fault', (error) => console.error(error.code, error.cause))
  const ring = cluster.ring('jobs', { slots: 16, role })
  await ring.settled({ timeoutMs: undefined })
  await ring.run('a', ({ token }) => console.log(`slots: ${ring.owned.length}`, token.length > 9))
  await cluster.leave()
}

export const all: readonly unknown[] = [
  [
    schedule,
    sqlGuard,
    httpOnRing,
    openSwarm,
    postgresLeases,
    redisLeases,
    Ring,
    simulate,
    sqliteStore,
    DSN,
  ],
]
void main()
