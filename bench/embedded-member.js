// A process for the `idle` benchmark that embeds gyre as a library. It prints the same membership
// events as `gyre agent --json`.
import { joinCluster } from 'gyre'

const [id, profile, ...seeds] = process.argv.slice(2)
const cluster = await joinCluster({ id, seeds, profile })
const print = (event) => console.log(JSON.stringify(event))
const printMember = (member) => print({ event: 'member', member: member.id, state: member.state })
print({ event: 'ready', endpoint: cluster.self.endpoint })
for (const member of cluster.members) printMember(member)
cluster.on('member', printMember)
