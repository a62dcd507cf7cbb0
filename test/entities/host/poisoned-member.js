// One process of poisoned-cluster.real.test.ts. Its arguments are its id and the seed to join.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { joinCluster } from 'gyre'
import { entities, memoryStore } from 'gyre/entities'
import { entitySockets } from 'gyre/entity-sockets'
import { pathPart } from 'gyre/http'
import { Victim } from './victim.js'

const [id, seed] = process.argv.slice(2)
const cluster = await joinCluster({ id, bind: '127.0.0.1:0', seeds: [seed], roles: ['host'] })
cluster.on('fault', ({ message }) => process.send({ fault: message }))
const env = {}
const options = { env, store: memoryStore({ backups: 2 }), ring: { role: 'host' } }
env.victims = entities(cluster, 'victims', Victim, options)
const server = createServer().on(
  'upgrade',
  entitySockets(env.victims, { keyOf: pathPart(1), authorize: () => true }),
)
await once(server.listen(0, '127.0.0.1'), 'listening')

process.on('disconnect', () => process.exit())
process.on('message', () => {
  const { rings, adapters } = cluster.status()
  const isBackedUp = adapters.every(({ gauges }) => !gauges?.slotsWithoutBackup)
  const isSettled = rings[0].settled && rings[0].moving === 0 && cluster.readiness().ready
  const owners = rings[0].shares.filter(({ owned }) => owned > 0).length
  process.send({
    state: { port: server.address().port, owners, isStable: isSettled && isBackedUp },
  })
})
process.send({ hasStarted: true })
