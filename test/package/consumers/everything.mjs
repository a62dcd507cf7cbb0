// A smoke test that uses each main feature once. test/package/runtimes.release.real.test.ts runs it in other
// JavaScript runtimes and Node.js versions.
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster, newIdentity, newKey } from 'gyre'
import { gracefulStop, httpOnRing } from 'gyre/http'
import { observe } from 'gyre/observe'
import { simulate } from 'gyre/sim'

const check = (holds, what) => {
  if (!holds) throw new Error(`not so: ${what}`)
}

const keys = newKey()
const join = async (id, seeds) => {
  const server = createServer().listen(0, '127.0.0.1')
  await new Promise((resolve) => server.once('listening', resolve))
  const meta = Buffer.from(`127.0.0.1:${server.address().port}`)
  const cluster = await joinCluster({
    id,
    seeds,
    keys,
    identity: newIdentity(),
    meta,
    profile: 'local',
    thread: true,
  })
  const ring = cluster.ring('users', { slots: 64 })
  const options = {
    keyOf: ({ url }) => url,
    addressOf: (member) => String(Buffer.from(member.meta)),
    tls: false,
  }
  server.on(
    'request',
    httpOnRing(ring, options, (_request, response) => response.end(id)),
  )
  return { cluster, ring, server, url: `http://${meta}` }
}

const a = await join('a', [])
const b = await join('b', [a.cluster.self.endpoint])
await Promise.all([a.ring.settled(), b.ring.settled()])
for (const { cluster, ring } of [a, b]) ring.handle('do', () => Buffer.from(cluster.id))
const answers = new Set()
for (let i = 0; i < 20; i++) {
  const path = `/${i}`
  const owner = String(await a.ring.forward('do', path, Buffer.of()))
  const response = await fetch(a.url + path, { method: 'POST', body: 'x'.repeat(10_000) })
  check((await response.text()) === owner, 'HTTP and messages go to the same owner')
  answers.add(owner)
}
check(answers.size === 2, 'both members answer')

// The first request of this server offers HTTP/2, and its handler is slow to read the body.
const uploads = httpOnRing(
  a.cluster.ring('uploads', { slots: 1 }),
  { keyOf: () => undefined, upgrade: (_request, socket) => socket.destroy() },
  async (request, response) => response.end(`${(await text(await sleep(100, request))).length}`),
)
const uploadServer = createServer(uploads).on('upgrade', uploads.upgrade)
await new Promise((resolve) => uploadServer.listen(0, '127.0.0.1', resolve))
const client = connect(uploadServer.address().port, '127.0.0.1')
client.setTimeout(30_000, () => client.destroy(new Error('an offer of HTTP/2 has no response')))
client.write('POST / HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: h2c\r\n')
client.write(`content-length: 3000000\r\n\r\n${'x'.repeat(3_000_000)}`)
const { bun, deno } = process.versions
const expected = bun || deno ? /^HTTP\/1.1 503/ : /^HTTP\/1.1 200[^]*3000000$/
check(expected.test(await text(client)), 'an offer of HTTP/2 has a response')
uploadServer.close()

const observer = observe(a.cluster)
const metrics = await (await fetch(`${await observer.listen()}metrics`)).text()
check(metrics.includes('gyre_members{cluster="gyre",state="alive"} 2'), 'metrics')
await observer.close()

await b.cluster.leave()
check(a.ring.owned.length === 64, 'the slots of a member that leaves are here')
for (const { cluster, server } of [a, b]) {
  await gracefulStop(cluster, server)()
  check(cluster.closed && !server.listening, 'the service has stopped')
}

await simulate({ nodes: 3 }, async (world) => {
  const [one] = await world.joinAll()
  world.kill(2)
  await world.until(() => one.members.length === 2, 10_000)
})
console.log('fine')
