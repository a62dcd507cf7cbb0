// Takes the service of `gyre init` through random faults, with its real `pg` client. Copy both files of
// this folder into that project, and run:
//
//     npm install pg
//     npm install --save-dev @electric-sql/pglite
//     npx gyre sim sweep postgres.sim.js --seeds 1..20
import assert from 'node:assert/strict'
import { PGlite } from '@electric-sql/pglite'
import { simulation } from 'gyre/sim'
import { servePglite } from './serve-pglite.js'

// The database starts in real time, so it must be created before the simulation. PGlite turns
// fsync off by default, and an entity store rejects such a server.
const db = await PGlite.create({ startParams: [...PGlite.defaultStartParams, '-c', 'fsync=on'] })
const env = {
  STORE: 'postgres://app@db.test/app',
  CLUSTER_KEY: Buffer.alloc(32, 1).toString('base64'),
}
const program = (node) => node.exec('src/main.ts', { env })

// Resolves with the user's new count, or with undefined if the outcome is unknown.
const visit = (node, user, timeoutMs = 2_000) =>
  fetch(`http://node-${node}:3000/visits/${user}`, { signal: AbortSignal.timeout(timeoutMs) })
    .then((response) => response.json())
    .catch(() => {})

const swarm = { mix: 'service', glitches: true }

export default simulation({ nodes: 3, swarm, program }, async (world) => {
  servePglite(db).listen(5432, 'db.test')
  // Ann's count reveals an overwrite, but an unacknowledged visit could hide a lost one.
  // Each guest therefore visits only once.
  const guests = []
  let latest = 0
  for (let n = 0; world.now < 60_000; n++) {
    await world.sleep(500)
    const [count, first] = await Promise.all([visit(n % 3, 'ann'), visit(n % 3, `guest-${n}`)])
    if (first !== undefined) guests.push(`guest-${n}`)
    assert.ok(count === undefined || count > latest, 'an acknowledged visit was lost')
    latest = count ?? latest
  }
  assert.ok(guests.length > 0, 'no visit was acknowledged')
  await world.healed()
  await world.until(async () => (await visit(0, 'probe')) !== undefined, 60_000)
  assert.ok((await visit(0, 'ann', 60_000)) > latest, 'an acknowledged visit was lost')
  for (const guest of guests) {
    assert.equal(await visit(0, guest, 60_000), 2, `the visit of ${guest} was not counted once`)
  }
})
