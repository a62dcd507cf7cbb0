// Demonstrates requests, queries, broadcasts and shared state. All three members run in one
// process, so a single command runs the whole example:
//
//     node examples/messages.js
import { joinCluster } from 'gyre'

const text = (bytes) => Buffer.from(bytes).toString()

async function startMember(id, seeds) {
  const cluster = await joinCluster({ id, seeds, profile: 'local', minMembers: seeds.length + 1 })
  // Each topic has one handler. Its return value is the response to a request or a query.
  cluster.handle('greet', ({ body, from }) =>
    Buffer.from(`${id} greets ${text(body)}, sent by ${from}`),
  )
  cluster.handle('news', ({ body, from, kind }) =>
    console.log(`${id} received ${text(body)} (${kind} from ${from})`),
  )
  cluster.state.set('colour', Buffer.from(id === 'b' ? 'blue' : 'red'))
  return cluster
}

const a = await startMember('a', [])
const b = await startMember('b', [a.self.endpoint])
const c = await startMember('c', [a.self.endpoint, b.self.endpoint])

console.log(text(await a.request('b', 'greet', Buffer.from('Ann'), { timeoutMs: 500 })))
try {
  await a.request('b', 'sing', Buffer.alloc(0))
} catch (error) {
  console.log(`${error.code}: ${error.message}`)
}

for await (const { member: id, body } of c.query('greet', Buffer.from('all'))) {
  console.log(`${id} responded: ${text(body)}`)
}

a.broadcast('news', Buffer.from('rain'))
await new Promise((resolve) => setTimeout(resolve, 1_000))
console.log(`a sees that b is ${text(a.state.get('colour', 'b'))}`)

await Promise.all([a, b, c].map((cluster) => cluster.leave()))
