// A member with a heartbeat thread, which blocks its event loop from before it joins, and yields for
// one turn between the blocks. The parent starts it with `node busy-member.js SETTINGS`, where the
// settings are JSON, and sends it the id of a member to call.
import { joinCluster } from 'gyre'

const { blockMs, timeoutMs, ...options } = JSON.parse(process.argv[2])
const sleeper = new Int32Array(new SharedArrayBuffer(4))

function block() {
  Atomics.wait(sleeper, 0, 0, blockMs)
  setImmediate(block)
}

process.on('disconnect', () => process.exit())
const joining = joinCluster({ ...options, bind: '127.0.0.1:0', thread: true })
if (blockMs > 0) block()
const cluster = await joining
const problems = []
cluster.handle('echo', ({ body }) => body)
cluster.on('fault', ({ code, message }) => void problems.push(`${code} ${message}`))
cluster.on(
  'member',
  ({ id, state }) => void (state === 'faulty' && problems.push(`${id} is faulty`)),
)

process.on('message', async (to) => {
  const request = () => cluster.request(to, 'echo', Buffer.from('ok'), { timeoutMs })
  const outcomes = []
  for (let i = 0; i < 2; i++) outcomes.push(await request().then(String, ({ code }) => code))
  process.send({ outcomes, problems })
})
process.send({ endpoint: cluster.self.endpoint, members: cluster.members.length })
