// One host of canary.release.real.test.ts. Its arguments are its id, the seed to join, the URL of the
// database and the name of its release.
import { joinCluster } from 'gyre'
import { Entity, entities } from 'gyre/entities'
import { postgresStore } from 'gyre/postgres'
import pg from 'pg'

class Deployed extends Entity {
  state = { count: 0 }

  report() {
    return ++this.state.count
  }
}

class WithField extends Entity {
  state = { count: 0, tags: [] }

  report() {
    if (!this.state.tags.includes('seen')) this.state.tags.push('seen')
    return ++this.state.count
  }
}

class WithShape extends Entity {
  state = { total: 0 }

  report() {
    return ++this.state.total
  }
}

const RELEASES = {
  deployed: [Deployed, {}],
  field: [WithField, {}],
  shape: [WithShape, { version: 2, migrate: ({ count }) => ({ total: count }) }],
}

const [id, seed, connectionString, release] = process.argv.slice(2)
const pool = new pg.Pool({ connectionString })
const store = postgresStore({ query: (text, values) => pool.query(text, values) })
const cluster = await joinCluster({ id, bind: '127.0.0.1:0', seeds: [seed] })
const [Class, options] = RELEASES[release]
entities(cluster, 'devices', Class, { store, maxWaitMs: 5_000, ...options })

process.on('disconnect', () => process.exit())
process.on('SIGTERM', () => cluster.leave().then(() => process.exit()))
const readiness = setInterval(() => {
  if (!cluster.readiness().ready) return
  clearInterval(readiness)
  process.send('ready')
}, 50)
