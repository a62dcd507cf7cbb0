import { once } from 'node:events'
import { createServer, get } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { gracefulStop } from '../../../../lib/adapters/http/index.js'
import { joinCluster } from '../../../../lib/index.js'

const IDLE_MS = 200

async function start(t) {
  const cluster = await joinCluster({ bind: '127.0.0.1:0' })
  const server = createServer().listen(0, '127.0.0.1')
  const stop = gracefulStop(cluster, server, { idleMs: IDLE_MS })
  t.teardown(stop)
  await once(server, 'listening')
  return { cluster, server, stop, address: { host: '127.0.0.1', port: server.address().port } }
}

t.test('a request that arrives while a handler blocks past idleMs gets a response', async (t) => {
  const { server, stop, address } = await start(t)
  const waiting = connect(address)
  await Promise.all([once(server, 'connection'), once(waiting, 'connect')])
  server.on('request', (_request, response) => response.end())
  server.once('request', () => {
    void stop()
    waiting.write('GET / HTTP/1.1\r\nhost: a\r\n\r\n')
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, IDLE_MS + 50)
  })
  get({ ...address, agent: false })
  t.match(await text(waiting), /^HTTP\/1.1 200/)
})
