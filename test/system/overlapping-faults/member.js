// One member of the service, which calls entities on behalf of its parent process:
// `node member.js ID BIND SEEDS [DATABASE_URL]`.
import { createRequire } from 'node:module'
import { joinCluster } from 'gyre'
import { Entity, entities, memoryStore } from 'gyre/entities'
import { postgresStore } from 'gyre/postgres'
import { report, serveCommands } from '../../support/serve-commands.js'

const [id, bind, seeds, database] = process.argv.slice(2)

class List extends Entity {
  state = []
  append(item) {
    this.state.push(item)
    return this.state
  }
  read() {
    return this.state
  }
}

function createStore() {
  // Two faults can then remove at most two of three holders, and a minority cannot found a store.
  if (database === undefined) return memoryStore({ backups: 2, minMembers: 3 })
  const { Pool } = createRequire(import.meta.url)('pg')
  const timeouts = { connectionTimeoutMillis: 2_000, query_timeout: 5_000 }
  const pool = new Pool({ connectionString: database, max: 5, ...timeouts })
  pool.on('error', (error) => report(error.message))
  return postgresStore({ query: (text, values) => pool.query(text, values) })
}

async function start() {
  const warn = (_fields, message) => report(message)
  const logger = { info() {}, warn, error: warn }
  // The profile `local` detects a failure in about a second, so short faults cause failovers.
  const options = { id, bind, seeds: seeds.split(','), profile: 'local', logger }
  const cluster = await joinCluster({ ...options, unencrypted: 'allow' })
  cluster.on('fault', ({ code, message }) => report(`${code}: ${message}`))
  const lists = entities(cluster, 'lists', List, { store: createStore(), ring: { slots: 64 } })
  return { cluster, lists }
}

const COMMANDS = {
  instance: ({ cluster }) => cluster.instance,
  append: ({ lists }, key, item) => lists.get(key).append(item),
  read: ({ lists }, key) => lists.get(key).read(),
  leave: ({ cluster }) => cluster.leave(),

  /** Lists what the member is still waiting for, if the members with `instances` are running. */
  obstacles({ cluster }, instances) {
    const { rings, adapters = [] } = cluster.status()
    const [{ settled, unowned, moving }] = rings
    const total = (name) => adapters.reduce((sum, { gauges }) => sum + (gauges?.[name] ?? 0), 0)
    const known = cluster.members.map(({ instance }) => instance)
    const obstacles = {
      'a different member list': String(known.sort()) !== String(instances.sort()),
      'not ready': !cluster.readiness().ready,
      'slots are moving': !settled || unowned + moving > 0,
      'slots are waiting': total('slotsWaiting') > 0,
      'backups are missing': total('slotsWithoutBackup') > 0,
    }
    const names = Object.keys(obstacles).filter((name) => obstacles[name])
    const problems = adapters.flatMap((adapter) => adapter.problems ?? [])
    return names.length === 0 ? [] : [...names, ...problems.map(({ message }) => message)]
  },
}

const started = start()
serveCommands(async (command, args) => COMMANDS[command](await started, ...args))
