import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { httpOnRing } from '../../../lib/adapters/http/index.js'
import { joinCluster } from '../../../lib/index.js'
import { agent, ask } from '../../support/ask.js'
import '../../support/children.js'
import { until } from '../../support/until.js'
import { pathOf } from '../../support/web-nodes.js'

// Only a real process has the heartbeat thread that reports a blocked event loop.

const OWNER = fileURLToPath(new URL('blocking-owner.js', import.meta.url))
const RING = { slots: 16, hangMs: 1_000 }

t.teardown(() => agent.destroy())

/** Resolves once a PUT has blocked the owner. `handled` lists what the other member handles instead. */
async function blockOwner(t, hasPort, timeoutMs) {
  const cluster = (await joinCluster({ id: 'from' })).on('fault', () => {})
  const ring = cluster.ring('web', RING)
  const handled = []
  const listener = httpOnRing(
    ring,
    { keyOf: ({ url }) => url, timeoutMs, idempotent: () => true },
    ({ method }, response) => {
      handled.push(method)
      response.end()
    },
  )
  const server = createServer(listener).listen(0, '127.0.0.1')
  const settings = JSON.stringify({ seed: cluster.self.endpoint, ringOptions: RING, hasPort })
  const owner = spawn(process.execPath, [OWNER, settings], { stdio: ['pipe', 'pipe', 'inherit'] })
  t.teardown(() => (owner.kill('SIGKILL'), server.close(), cluster.close()))
  await until(() => ring.owned.length > 0 && ring.owned.length < RING.slots)
  await ring.settled()
  const path = pathOf(ring, 'owner')
  const send = async (method) => (await ask(server.address().port, method, path)).status
  await until(async () => (await send('HEAD')) === 200)
  const put = send('PUT')
  await once(owner.stdout, 'data')
  return { owner, put, send, handled }
}

t.test('a started write waits for its blocked owner, and later requests are retried', async (t) => {
  const { owner, put, send, handled } = await blockOwner(t, true, 4_000)
  const later = ['DELETE', 'GET', 'OPTIONS']
  t.same([await Promise.all(later.map(send)), handled.sort()], [[200, 200, 200], later])
  owner.kill('SIGKILL')
  t.same([await put, handled.slice(3)], [200, ['PUT']], 'the write is repeated after a kill')
})

t.test(
  'a write through a tunnel is not repeated while its blocked owner will resume it',
  async (t) => {
    const { put, handled } = await blockOwner(t, false, 4_000)
    t.same([await put, handled], [502, []])
  },
)
