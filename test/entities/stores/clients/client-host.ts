import { setTimeout as sleep } from 'node:timers/promises'
import { postgresLeases, postgresStore } from '../../../../lib/databases/postgres/index.js'
import { redisLeases, redisStore } from '../../../../lib/databases/redis/index.js'
import { joinCluster } from '../../../../lib/index.js'
import { guideClient, guidePool } from '../../../support/guide-clients.js'
import { until } from '../../../support/until.js'
import { CounterLoad } from '../counter-load.js'

// One host with a busy event loop, whose entities and leases share one client: client-host.ts LIBRARY PORT NUMBER
// A client of Redis selects the database NUMBER. restarts.release.real.test.ts runs this program.

const [library, port, number] = process.argv.slice(2) as [any, string, string]

async function connect() {
  if (!library.includes('redis')) {
    const url = `postgres://gyre@127.0.0.1:${port}/postgres?application_name=${library}`
    const { pool, close } = await guidePool(library, url)
    return { store: postgresStore({ pool }), leases: postgresLeases({ pool }), close }
  }
  const { client, close } = await guideClient(library, 'One server', [Number(port)])
  await (client as any).select(Number(number))
  return { store: redisStore({ client }), leases: redisLeases({ client }), close }
}

const { store, leases, close } = await connect()
const member = await joinCluster({ bind: '127.0.0.1:0', profile: 'lan' })
const faults = new Set<string>()
member.on('fault', ({ code }) => void faults.add(code))
const teardowns: (() => unknown)[] = []
const scope = { teardown: (step: () => unknown) => teardowns.push(step) }
const load = new CounterLoad(scope as never, library, [member], [store])
const ring = member.ring(`${library}-jobs`, { mode: 'lease', leases, slots: 4 })

// While the loop is blocked, a connection's greeting and its termination can arrive in one read.
const blocker = new Int32Array(new SharedArrayBuffer(4))
const busy = setInterval(() => Atomics.wait(blocker, 0, 0, Math.random() * 80), 5)

process.on('message', async (request) => {
  if (request === 'resume') {
    await load.resumed()
    await until(() => ring.run('ann', () => true).catch(() => false))
    process.send!({ repeated: load.repeated, isLossReported: faults.has('STATE_LOST') })
    return
  }
  clearInterval(busy)
  for (const step of teardowns) step()
  await sleep(500)
  await member.close()
  await close()
  // The process exits only if no connection is left.
  process.disconnect()
})
