// A member process for the `hostile` benchmark. It reports its CPU time whenever the parent process
// sends it a message.
import { joinCluster } from 'gyre'

const keys = process.argv[2] === '' ? undefined : process.argv[2]
const cluster = await joinCluster({ id: 'victim', keys })
process.on('message', () => {
  const { user, system } = process.cpuUsage()
  process.send({ cpuUs: user + system })
})
process.send(cluster.self.endpoint)
