// Starts two members for each pair of databases, and prints what they report about their stores.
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

/** Resolves once the member has reported a problem, or has finished a check that found its token. */
async function observe(cluster, address) {
  const [store, faults] = [connect(address), []]
  let wasFound = false
  cluster.on('fault', ({ code }) => faults.push(code))
  const { ring } = entities(cluster, 'carts', Cart, { store, ring: { slots: 16 } })
  const request = ring.peers.request.bind(ring.peers)
  ring.peers.request = async (...args) => {
    const response = await request(...args)
    wasFound ||= args[1] === 'entity-store-token' && response[0] === 1
    return response
  }
  const isDone = () => wasFound || faults.length > 0
  while (!isDone()) await sleep(100)
  return { faults, problems: cluster.status().troubles.map(({ code }) => code) }
}

const trials = Object.entries(JSON.parse(process.argv[2])).map(async ([name, addresses]) => {
  const first = await joinCluster({})
  const second = await joinCluster({ seeds: [String(first.self.endpoint)] })
  return [name, await Promise.all([first, second].map((one, at) => observe(one, addresses[at])))]
})
process.stdout.write(JSON.stringify(Object.fromEntries(await Promise.all(trials))), () =>
  process.exit(),
)
