// Makes the Unix socket of PostgreSQL available over TCP in a network namespace, so that a firewall
// can separate members from the database: `node database-relay.js IP SOCKET`.
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'

const [ip, socket] = process.argv.slice(2)
// Without keep-alive probes, the connections of vanished hosts would use up `max_connections`.
const options = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 5_000 }
createServer(options, (client) => pipeline(client, connect(socket), client, () => {})).listen(
  5432,
  ip,
  () => process.send('listening'),
)
process.on('disconnect', () => process.exit())
