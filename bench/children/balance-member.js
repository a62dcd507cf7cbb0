// A member of the `balance` benchmark. Its handler serves one request at a time, and the member also
// sends its part of the requests, at a fixed rate and whatever the responses.
import { joinCluster } from 'gyre'
import { sleep } from '../report.js'

const KEYS = 100_000
const TICK_MS = 20
const { id, seeds, members, balance, workMs } = JSON.parse(process.argv[2])

let total = 0
const cumulative = Array.from({ length: KEYS }, (_, rank) => (total += (rank + 1) ** -0.99))

function randomKey() {
  const at = Math.random() * total
  let [low, high] = [0, KEYS - 1]
  while (low < high) {
    const middle = (low + high) >> 1
    if (cumulative[middle] < at) low = middle + 1
    else high = middle
  }
  return `key-${low}`
}

const cluster = await joinCluster({ id, seeds, bind: '127.0.0.1:0' })
cluster.on('fault', () => {})
const ring = cluster.ring('bench', { balance })
let freeAt = 0
ring.handle('work', async () => {
  freeAt = Math.max(freeAt, performance.now()) + workMs
  await sleep(freeAt - performance.now())
})
process.send({ endpoint: cluster.self.endpoint })
while (ring.loads().size < members) await sleep(100)
await ring.settled()
process.send({})

process.once('message', async ({ rate, warmUpSeconds, seconds }) => {
  const startedAt = performance.now()
  const [calls, owners] = [[], {}]
  for (let sent = 0; sent < rate * (warmUpSeconds + seconds); await sleep(TICK_MS)) {
    for (; sent < (rate * (performance.now() - startedAt)) / 1_000; sent++) {
      const [key, at] = [randomKey(), performance.now()]
      const call = ring.forward('work', key, Buffer.of()).then(
        () => performance.now() - at,
        () => null,
      )
      if (sent < rate * warmUpSeconds) continue
      calls.push(call)
      const owner = ring.owner(key).member.id
      owners[owner] = (owners[owner] ?? 0) + 1
    }
  }
  process.send({ times: await Promise.all(calls), owners })
})
process.once('disconnect', () => process.exit())
