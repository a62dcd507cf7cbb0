// A member process for the `state` benchmark. It publishes 60 KiB of shared state and optionally
// rewrites all of it at an interval. It prints every membership event, and twice a second it prints
// the number of members whose state it has received completely.
import { joinCluster } from 'gyre'

const [id, seed, everyMs] = process.argv.slice(2)
const ENTRIES = 60
const seeds = seed ? [seed] : []
const cluster = await joinCluster({ id, seeds, profile: 'lan' })
const print = (event) => {
  const t = performance.timeOrigin + performance.now()
  console.log(JSON.stringify({ t, id, ...event }))
}
print({ event: 'ready', endpoint: cluster.self.endpoint })
let version = 0
const write = () => {
  version++
  for (let i = 0; i < ENTRIES; i++) {
    cluster.state.set(`key-${i}`, Buffer.alloc(1_000).fill(version & 255))
  }
}
write()
if (Number(everyMs) > 0) setInterval(write, Number(everyMs))
cluster.on('member', (member, was) => {
  print({ event: 'member', member: member.id, state: member.state, was })
})
setInterval(() => {
  const complete = cluster.members.filter((member) => cluster.state.of(member.id).size === ENTRIES)
  print({ event: 'state', complete: complete.length, ...process.memoryUsage() })
}, 500)
