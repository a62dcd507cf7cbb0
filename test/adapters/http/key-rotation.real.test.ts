import { once } from 'node:events'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'node:tls'
import t from 'tap'
import { newKey } from '../../../lib/index.js'
import { until } from '../../support/until.js'
import { pathOf, webNode, webNodes } from '../../support/web-nodes.js'

const addressOf = ({ meta }) => Buffer.from(meta).toString()
const PATHS = {
  tls: { path: 'tls' },
  tunnels: { path: 'tunnels' },
  plaintext: { path: 'port' },
  addressOf: { path: 'port', addressOf },
}

t.jobs = 2
for (const [name, options] of Object.entries(PATHS)) {
  t.test(`a rotation fails no request that is forwarded by ${name}`, async (t) => {
    const handler = (id) => async (incoming, response) => {
      const { length } = await text(incoming)
      if (incoming.headers.slow) await sleep(1_500)
      response.end(`${id} ${length} ${incoming.socket.remoteAddress}`)
    }
    const all = await webNodes(t, 2, handler, { ...options, profile: 'lan' })
    const failures = []
    const finished = new AbortController()
    const repeat = async (from, bytes, headers = {}) => {
      const [{ port, ring }, owner] = [all[from], `m${1 - from}`]
      const sent = { host: '127.0.0.1', port, path: pathOf(ring, owner), method: 'POST', headers }
      for (; !finished.signal.aborted; await sleep(10)) {
        const posted = request({ ...sent, localAddress }).end(Buffer.alloc(bytes))
        const body = await once(posted, 'response').then(([response]) => text(response), String)
        if (body !== `${owner} ${bytes} ${localAddress}`) failures.push(body)
      }
    }
    const localAddress = process.platform === 'linux' ? '127.0.0.2' : '127.0.0.1'
    const clients = [0, 1].flatMap((from) => [
      repeat(from, 10),
      repeat(from, 100_000),
      repeat(from, 10, { slow: 'yes' }),
    ])
    const [{ cluster, ring }, other] = all
    for (let count = 0; count < 2; count++) {
      const before = other.ring.peers.tokens.own
      await cluster.keys.rotate(newKey())
      t.not(other.ring.peers.tokens.own, before)
      await until(
        async () => (await ring.peers.tokens.fetch('m1', false)) === other.ring.peers.tokens.own,
      )
    }
    finished.abort()
    await Promise.all(clients)
    t.same(failures, [])
  })
}

t.test('a connection to the peer port serves nothing once its key is removed', async (t) => {
  let handled = 0
  const handler = ({ url }, response) => (handled++, url.endsWith('hung') || response.end('secret'))
  const options = { path: 'tls', profile: 'lan', drainMs: 500, keyOf: () => 'key' }
  const { cluster, ring } = await webNode(t, 'owner', [], handler, options)
  await ring.settled()
  const address = await ring.peers.request('owner', 'http-address', Buffer.from('https://'))
  const port = Number(/\d+$/.exec(Buffer.from(address).toString()))
  const { peerPortKeys: keys, tokens } = ring.peers
  const key = { identity: keys.activeId(), psk: keys.derive(keys.activeId()) }
  const open = async (path) => {
    const tls = {
      ciphers: 'TLS_AES_128_GCM_SHA256',
      checkServerIdentity() {},
      pskCallback: () => key,
    }
    const socket = connect({ host: '127.0.0.1', port, ...tls }).on('error', () => {})
    const send = () =>
      socket.write(`GET ${path} HTTP/1.1\r\nhost: x\r\ngyre-peer: ${tokens.own}\r\n\r\n`)
    const connection = { socket, send, text: '' }
    socket.on('data', (data) => (connection.text += data))
    send()
    return connection
  }
  const [used, hung] = [await open('/'), await open('/hung')]
  await until(() => used.text.endsWith('secret') && handled === 2)
  await cluster.keys.rotate(newKey())
  used.text = ''
  used.send()
  await until(() => used.socket.closed && hung.socket.closed)
  t.same([used.text.includes('secret'), handled], [false, 2])
})
