// Judges examples/jobs-postgres. This file runs in a copy of the examples, in a project that has PGlite.
import assert from 'node:assert/strict'
import { PGlite } from '@electric-sql/pglite'
import { simulation } from 'gyre/sim'
import pg from 'pg'
import { servePglite } from './simulated-postgres/serve-pglite.js'

const db = await PGlite.create()
const env = { DATABASE_URL: 'postgres://app@db.test/app' }
const program = (node) => node.exec('jobs-postgres/worker.js', { env })
const swarm = { fromMs: 2_000, untilMs: 8_000, forMs: 6_000 }
// Idle workers poll, so a higher latency makes the run much cheaper.
const network = { latency: { kind: 'constant', ms: 4 } }
const JOBS = 60

export default simulation(
  { nodes: 2, durationMs: 14_000, network, swarm, program },
  async (world) => {
    servePglite(db).listen(5432, 'db.test')
    await world.sleep(1_500)
    const client = new pg.Client(env.DATABASE_URL)
    await client.connect()
    await client.query(`create table effects (id int);
    create rule log as on update to jobs where new.result is not null and new.error is null
      do also insert into effects values (new.id);
    insert into jobs (slot, payload, due_at)
      select i % 32, i, now() + i * interval '200ms' from generate_series(1, ${JOBS}) i`)
    await world.healed()
    await world.until(async () => {
      await world.sleep(500)
      const { rows } = await client.query('select count(*)::int from effects group by id')
      assert.ok(
        rows.every(({ count }) => count === 1),
        'a job took effect twice',
      )
      return rows.length === JOBS
    }, 60_000)
  },
)
