// Starts two members for each pair of databases, and prints what the second member reports.
//
//     node test/entities/stores/two-members.js '{"NAME": ["FILE or URL", "FILE or URL"]}'
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'gyre'
import { Entity, entities } from 'gyre/entities'
import { postgresStore } from 'gyre/postgres'
import { sqliteStore } from 'gyre/sqlite'
import pg from 'pg'

class Cart extends Entity {}

function connect(address) {
  if (!address.startsWith('postgres:')) return sqliteStore(address)
  const pool = new pg.Pool({ connectionString: address, max: 1 })
  return postgresStore({ query: (text, values) => pool.query(text, values) })
}

function host(cluster, address) {
  return entities(cluster, 'carts', Cart, { store: connect(address), ring: { slots: 16 } })
}

const trials = Object.entries(JSON.parse(process.argv[2])).map(async ([name, addresses]) => {
  const first = await joinCluster({})
  await host(first, addresses[0]).ring.settled()
  const second = await joinCluster({ seeds: [String(first.self.endpoint)] })
  const faults = []
  second.on('fault', ({ code }) => faults.push(code))
  host(second, addresses[1])
  const isDone = () => second.readiness().ready || faults.length > 0
  while (!isDone()) await sleep(100)
  return [name, { faults, problems: second.status().troubles.map(({ code }) => code) }]
})
process.stdout.write(JSON.stringify(Object.fromEntries(await Promise.all(trials))), () =>
  process.exit(),
)
