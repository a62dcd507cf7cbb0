// A server process for the `http` benchmark. `owner` owns all slots, `forwarder` is a member that
// forwards requests to the owner, and `proxy` is a plain HTTP proxy.
//
//     node bench/children/http-member.js owner|forwarder|proxy [SEED or TARGET]
import { joinCluster } from 'gyre'
import { httpOnRing } from 'gyre/http'
import { createProxyServer } from 'http-proxy-3'
import { Agent, createServer } from 'node:http'

const [, , role, peerAddress] = process.argv

async function listen(server) {
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  return `127.0.0.1:${server.address().port}`
}

if (role === 'proxy') {
  const agent = new Agent({ keepAlive: true })
  const proxy = createProxyServer({ target: `http://${peerAddress}`, agent, xfwd: true })
  process.send({ address: await listen(createServer((...args) => proxy.web(...args))) })
} else {
  const server = createServer()
  const address = await listen(server)
  const seeds = peerAddress === undefined ? [] : [peerAddress]
  const meta = Buffer.from(address)
  const cluster = await joinCluster({ id: role, seeds, meta, roles: [role], profile: 'local' })
  const ring = cluster.ring('web', { slots: 64, role: 'owner' })
  const addressOf = (member) => Buffer.from(member.meta).toString()
  server.on(
    'request',
    httpOnRing(ring, { keyOf: ({ url }) => url, addressOf }, (request, response) => {
      request.resume().on('end', () => response.end('hello'))
    }),
  )
  while (ring.owner('/')?.member.id !== 'owner' || !ring.owner('/').term) {
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
  process.send({ address, endpoint: cluster.self.endpoint })
}
