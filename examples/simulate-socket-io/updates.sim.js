// Checks that every client receives updates again after three minutes of faults. README.md has the commands.
import assert from 'node:assert/strict'
import { simulation } from 'gyre/sim'

const nodes = 4
const env = { SERVER: 'http://node-0:3000' }
const program = (node) =>
  node.exec(new URL(node.index === 0 ? 'service.js' : 'client.js', import.meta.url), { env })

// A restart would reset the connections, and the service has no store.
const restarts = ['kill', 'crash', 'deploy', 'outage']
const stores = ['store-unreachable', 'store-slow', 'store-restart']
// With a fixed count, no fault is aimed at a kind of write, so a shrink can remove more faults.
const swarm = { mix: 'service', glitches: true, faults: 20, without: [...restarts, ...stores] }

const stateOf = async (node) => (await fetch(`http://node-${node}:3000/`)).json()

export default simulation({ nodes, durationMs: 180_000, swarm, program }, async (world) => {
  await world.healed()
  // Socket.IO detects a dead connection within 45 s, and a client then needs time to reconnect.
  await world.sleep(90_000)
  const { latest } = await stateOf(0)
  assert.ok(latest > 0, 'the server has sent no update')
  await world.sleep(1_000)
  for (let node = 1; node < nodes; node++) {
    const client = await stateOf(node)
    assert.ok(client.connected, `node ${node} has not reconnected`)
    assert.ok(
      client.latest >= latest,
      `node ${node} is connected, but has stopped at update ${client.latest} of ${latest}`,
    )
  }
})
