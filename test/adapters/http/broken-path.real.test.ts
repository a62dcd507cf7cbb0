import { once } from 'node:events'
import { type IncomingMessage, get } from 'node:http'
import { connect } from 'node:net'
import { Worker } from 'node:worker_threads'
import t, { type Test } from 'tap'
import { WebSocket, WebSocketServer } from 'ws'
import type { HttpHandler, UpgradeHandler } from '../../../lib/adapters/http/index.js'
import { pathOf, webNode } from '../../support/web-nodes.js'

const PROXY = `
  const { connect, createServer } = require('node:net')
  const { parentPort, workerData: { port, backlog } } = require('node:worker_threads')
  const proxy = createServer((client) => {
    const server = connect(port, '127.0.0.1')
    client.on('error', () => {}).pipe(server).on('error', () => {}).pipe(client)
  })
  proxy.listen({ host: '127.0.0.1', port: 0, backlog }, () => parentPort.postMessage(proxy.address().port))
  parentPort.on('message', (gate) => {
    parentPort.postMessage('frozen')
    Atomics.wait(gate, 0, 0)
  })`

/**
 * Relays two streams through a proxy, and freezes the proxy. Its kernel then accepts `backlog` further
 * connections, and drops the packets of any others, as a broken network does.
 */
async function freezeStreams(t: Test, backlog: number) {
  const sockets = new WebSocketServer({ noServer: true })
  const upgrade: UpgradeHandler = (request, socket, head) => {
    sockets.handleUpgrade(request, socket, head, (client) => {
      client.on('message', (text) => client.send(text))
    })
  }
  const subscribe: HttpHandler = (_request, response) => {
    response.writeHead(200, { 'content-type': 'text/event-stream' }).write('data: hello\n\n')
  }
  const owner = await webNode(t, 'm0', [], subscribe, { upgrade })
  const proxy = new Worker(PROXY, {
    eval: true,
    execArgv: [],
    workerData: { port: owner.port, backlog },
  })
  t.teardown(() => proxy.terminate())
  const [port] = await once(proxy, 'message')
  const addressOf = (): string => `127.0.0.1:${port}`
  const relay = await webNode(t, 'm1', [owner], subscribe, { upgrade, addressOf })
  await Promise.all([owner.ring.settled(), relay.ring.settled()])

  const address = `127.0.0.1:${relay.port}${pathOf(relay.ring, 'm0')}`
  const client = new WebSocket(`ws://${address}`)
  t.teardown(() => client.terminate())
  await once(client, 'open')
  const events = await new Promise<IncomingMessage>((resolve) => get(`http://${address}`, resolve))
  events.on('error', () => {}).resume()

  const gate = new Int32Array(new SharedArrayBuffer(4))
  proxy.postMessage(gate, [])
  await once(proxy, 'message')
  for (let count = 0; count < 3; count++) {
    const filler = connect(port, '127.0.0.1').on('error', () => {})
    t.teardown(() => void filler.destroy())
  }
  client.send('unanswered')
  const thaw = (): void => {
    Atomics.store(gate, 0, 1)
    Atomics.notify(gate, 0)
  }
  return { client, events, relay, thaw }
}

t.test(
  'a relay closes its streams if its path breaks, but not if the owner is blocked',
  async (t) => {
    const blocked = await freezeStreams(t, 511)
    const broken = await freezeStreams(t, 1)
    const eventsClosed = new Promise((resolve) => broken.events.once('close', resolve))
    const [[code]] = await Promise.all([once(broken.client, 'close'), eventsClosed])
    t.equal(code, 1012)
    t.notOk(broken.events.complete, 'the event stream is aborted')
    t.equal(broken.relay.cluster.member('m0')?.state, 'alive')

    blocked.thaw()
    t.equal(String((await once(blocked.client, 'message'))[0]), 'unanswered')
    t.notOk(blocked.events.destroyed)
  },
)
