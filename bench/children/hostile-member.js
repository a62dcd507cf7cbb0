// A member process for the `hostile` benchmark. It reports its CPU time whenever the parent process
// sends it a message.
import { joinCluster } from 'gyre'

const encryption = process.argv[2] === '' ? { unencrypted: 'allow' } : { keys: process.argv[2] }
const cluster = await joinCluster({ id: 'victim', ...encryption })
process.on('message', () => {
  const { user, system } = process.cpuUsage()
  process.send({ cpuUs: user + system })
})
process.send(cluster.self.endpoint)
