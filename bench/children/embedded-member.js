// A process for the `idle` benchmark that embeds gyre as a library. It prints the same membership
// events as `gyre agent --json`.
import { readFileSync } from 'node:fs'
import { joinCluster } from 'gyre'

const [id, profile, keyFile, ...seeds] = process.argv.slice(2)
const cluster = await joinCluster({ id, seeds, profile, keys: readFileSync(keyFile, 'utf8') })
const print = (event) => console.log(JSON.stringify(event))
const printMember = (member) => print({ event: 'member', member: member.id, state: member.state })
print({ event: 'ready', endpoint: cluster.self.endpoint })
for (const member of cluster.members) printMember(member)
cluster.on('member', printMember)
