import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { createServer as createTls } from 'node:https'
import { connect as connectH2, createServer as createH2, type ServerHttp2Session } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { Agent, request, WebSocket } from 'undici'
import { httpOnRing } from '../../../lib/adapters/http/index.js'
import type { Member } from '../../../lib/index.js'
import { agent, ask } from '../../support/ask.js'
import { echo, mounted } from './frameworks.js'
import { raw } from '../../support/raw.js'
import { until } from '../../support/until.js'
import {
  ifAddressOf,
  ifDirect,
  pathOf,
  webNode,
  webNodes,
  type WebNode,
} from '../../support/web-nodes.js'
import '../../support/children.js'

// Tests the HTTP data that one member forwards to another, comparing it byte for byte where
// necessary.

t.teardown(() => agent.destroy())

const answers = (text: string): string[] =>
  text.split(/(?=HTTP\/1\.1 )/).map((one) => one.split('\r\n\r\n')[1])

t.test('the target and the body framing of a request reach the owner unchanged', async (t) => {
  const seen: string[] = []
  const all = await webNodes(
    t,
    2,
    (id) => async (incoming, response) => {
      let body = ''
      for await (const part of incoming) body += String(part)
      seen.push(`${incoming.method} ${incoming.url} ${body}`)
      response.end(`${id} ${body}`)
    },
    { keyOf: ({ headers }) => String(headers.key) },
  )
  const key = pathOf(all[0].ring, 'm1')
  const head = `host: x\r\nkey: ${key}\r\n`
  const smuggled = `GET /smuggled HTTP/1.1\r\n${head}connection: close\r\n\r\n`
  for (const { port } of all) {
    const odd = await raw(port, `GET /\u00e9 HTTP/1.1\r\n${head}connection: close\r\n\r\n`)
    t.match(odd, /^HTTP\/1.1 (200|400) /, 'an unusual target is forwarded unchanged or rejected')
    for (const target of ['/k0/../zz', '/{0}', '//a//b', '/%2e%2e/%00?x=#']) {
      seen.length = 0
      await raw(port, `GET ${target} HTTP/1.1\r\n${head}connection: close\r\n\r\n`)
      t.same(seen, [`GET ${target} `])
    }
    for (const method of ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']) {
      const size = Buffer.byteLength(smuggled).toString(16)
      const chunked = `transfer-encoding: chunked\r\n\r\n${size}\r\n${smuggled}\r\n0\r\n\r\n`
      const sized = `content-length: ${smuggled.length}\r\n\r\n${smuggled}`
      for (const [framing, body] of [
        [chunked, smuggled],
        [sized, smuggled],
        ['content-length: 0\r\n\r\n', ''],
        ['\r\n', ''],
      ]) {
        seen.length = 0
        const next = `GET /next HTTP/1.1\r\n${head}connection: close\r\n\r\n`
        const text = await raw(port, `${method} /first HTTP/1.1\r\n${head}${framing}${next}`)
        t.same(seen.toSorted(), [`${method} /first ${body}`, 'GET /next '].toSorted())
        t.equal(answers(text).length, 2, `${method}: both requests get a response`)
      }
    }
  }
})

t.test('hop-by-hop headers are removed, and a Via header is added', async (t) => {
  const all = await webNodes(t, 2, () => (incoming, response) => {
    response.setHeader('connection', 'keep-alive, x-hop')
    response.setHeader('x-hop', 'secret')
    response.setHeader('set-cookie', ['a=1', 'b=2'])
    response.end(JSON.stringify(incoming.headers))
  })
  const path = pathOf(all[0].ring, 'm1')
  const { body } = await ask(all[0].port, 'GET', path, undefined, {
    connection: 'keep-alive, x-internal',
    'x-internal': 'no',
    'x-forwarded-for': '10.1.1.1',
    traceparent: '00-1-2-01',
    host: 'shop.example',
    'gyre-owner': 'me',
  })
  const headers = JSON.parse(body)
  t.match(headers, {
    traceparent: '00-1-2-01',
    host: 'shop.example',
    'x-forwarded-for': '10.1.1.1',
    via: '1.1 gyre',
  })
  t.notOk(headers['x-internal'] ?? headers['gyre-owner'] ?? headers['gyre-peer'])
  const answer = await raw(
    all[0].port,
    `GET ${path} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n`,
  )
  t.match(answer, /set-cookie: a=1\r\nset-cookie: b=2/)
  t.notMatch(answer, /x-hop/)
})

t.test(
  'requests are forwarded intact from behind a body parser and a mounted router',
  async (t) => {
    const all = await webNodes(t, 2, () => () => {})
    const servers = all.map(({ server, ring, reach }) => {
      server.removeAllListeners('request')
      const options = { keyOf: ({ url }: { url?: string }) => String(url), ...reach }
      const app = mounted(httpOnRing(ring, options), ({ body, url }, response) => {
        response.end(`${ring.owns(String(url))} ${url} ${JSON.stringify(body)}`)
      })
      return server.on('request', app)
    })
    t.equal(servers.length, 2)
    const path = pathOf(all[0].ring, 'm1')
    for (const { port } of all) {
      const json = { 'content-type': 'application/json' }
      const posted = await ask(port, 'POST', `/api${path}`, '{"n":[1]}', json)
      t.same(posted, { status: 200, body: `true ${path} {"n":[1]}` })
      const form = { 'content-type': 'application/x-www-form-urlencoded' }
      const sent = await ask(port, 'POST', `/api${path}`, 'a=1&b=x+y', form)
      t.same(sent, { status: 200, body: `true ${path} {"a":"1","b":"x y"}` })
      const lists = await ask(port, 'POST', `/api${path}`, 'a=1&a=2', form)
      t.same(lists, { status: 200, body: `true ${path} {"a":["1","2"]}` })
      const deep = await ask(port, 'POST', `/api${path}`, 'a[]=1&b[0][c]=2&b[1][c]=3', form)
      t.same(deep, { status: 200, body: `true ${path} {"a":["1"],"b":[{"c":"2"},{"c":"3"}]}` })
    }
  },
)

t.test(
  'a WebSocket is routed to the owner of its key, and closes with 1012 on a handoff',
  async (t) => {
    const all: WebNode[] = []
    for (const id of ['m0', 'm1']) {
      all.push(await webNode(t, id, all, () => {}, { upgrade: echo(id), drainMs: 600_000 }))
    }
    await Promise.all(all.map(({ ring }) => ring.settled()))
    const path = pathOf(all[0].ring, 'm1')
    const heard: string[] = []
    const closed: number[] = []
    const sockets = await Promise.all(
      all.map(async ({ port }) => {
        const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`)
        socket.addEventListener('message', ({ data }) => void heard.push(String(data)))
        socket.addEventListener('close', ({ code }) => void closed.push(code))
        await new Promise((resolve) => socket.addEventListener('open', resolve))
        socket.send('hello')
        return socket
      }),
    )
    await until(() => heard.length === 2)
    t.same(heard, ['m1: hello', 'm1: hello'])
    const reasons = new Set<string>()
    all[0].ring.on('acquire', ({ reason }) => void reasons.add(reason))
    await all[1].cluster.leave()
    await until(() => closed.length === 2)
    t.same(closed, [1012, 1012])
    await until(() => all[0].ring.owned.length === 64)
    t.same([...reasons], ['moved'], 'the handoff does not wait for drainMs')
    sockets.forEach((socket) => socket.close())
  },
)

t.test(
  'when the owner drops the connection, a GET is retried once and a POST is not retried',
  async (t) => {
    let handled = 0
    const all = await webNodes(t, 2, () => (_incoming, response) => {
      handled++
      response.destroy()
    })
    const path = pathOf(all[0].ring, 'm1')
    t.match(await ask(all[0].port, 'GET', path), { status: 502 })
    t.equal(handled, 2)
    t.match(await ask(all[0].port, 'POST', path), { status: 502 })
    t.equal(handled, 3)
  },
)

t.test('a 304 response may have a Content-Length header', async (t) => {
  const all = await webNodes(t, 2, () => (_incoming, response) => {
    response.writeHead(304, { 'content-length': 500 }).end()
  })
  const path = pathOf(all[0].ring, 'm1')
  for (const { port } of all) t.same(await ask(port, 'GET', path), { status: 304, body: '' })
})

ifDirect(t)?.test('a member that has left finishes its in-flight responses', async (t) => {
  let isInFlight = false
  const answer = () => async (_incoming: unknown, response: ServerResponse) => {
    isInFlight = true
    await until(() => all[1].cluster.closed)
    response.end('whole')
  }
  const all = await webNodes(t, 2, answer, { drainMs: 100 })
  const asked = ask(all[0].port, 'POST', pathOf(all[0].ring, 'm1'), '{}')
  await until(() => isInFlight)
  await all[1].cluster.leave()
  t.same(await asked, { status: 200, body: 'whole' })
})

ifDirect(t)?.test('a member that has left still forwards requests', async (t) => {
  const all = await webNodes(t, 2, (id) => (_incoming, response) => response.end(id))
  const [{ cluster, ring, port }, other] = all
  const path = pathOf(ring, 'm1')
  t.match(await ask(port, 'POST', path, '{}'), { status: 200 })
  // Raise the owner's incarnation, so that the leaving member's cached information about the owner
  // becomes stale.
  const { incarnation } = cluster.member('m1') as Member
  other.cluster.setTraits({ weight: 2 })
  await until(() => (cluster.member('m1')?.incarnation ?? 0) > incarnation)
  await cluster.leave()
  t.same(await ask(port, 'POST', path, '{}'), { status: 200, body: 'm1' })
})

t.test('a forwarded request fails with 502 once its owner is declared faulty', async (t) => {
  let received = 0
  const all = await webNodes(t, 2, () => () => void received++, { profile: 'local' })
  const asked = ask(all[0].port, 'POST', pathOf(all[0].ring, 'm1'), '{}')
  await until(() => received === 1)
  // The HTTP server keeps the connection open, as the kernel does for a frozen process.
  await all[1].cluster.close()
  t.match(await asked, { status: 502 })
})

t.test(
  'a handoff does not interrupt a normal response to a request that also accepts event streams',
  async (t) => {
    let isInFlight = false
    const all = await webNodes(t, 2, () => async (_incoming, response, { moving }) => {
      isInFlight = true
      await until(() => moving.aborted)
      await sleep(300)
      response.end('whole')
    })
    const path = pathOf(all[0].ring, 'm1')
    const accept = 'application/json, text/event-stream'
    const asked = ask(all[0].port, 'POST', path, '{}', { accept })
    await until(() => isInFlight)
    await all[1].cluster.leave()
    t.same(await asked, { status: 200, body: 'whole' })
  },
)

t.test('an event stream ends when its slot moves', async (t) => {
  let received = 0
  const all = await webNodes(t, 2, (id) => (_incoming, response) => {
    received++
    response.writeHead(200, { 'content-type': 'text/event-stream' })
    response.write(`data: ${id}\n\n`)
  })
  const path = pathOf(all[0].ring, 'm1')
  const streams = Promise.all(
    all.map(({ port }) => ask(port, 'GET', path, undefined, { accept: 'text/event-stream' })),
  )
  // A request that arrived after the handoff would open a stream on m0, which would never end.
  await until(() => received === 2)
  await all[1].cluster.leave()
  t.same(
    await streams,
    Array.from({ length: 2 }, () => ({ status: 200, body: 'data: m1\n\n' })),
  )
})

const skip = spawnSync('openssl', ['version']).status === 0 ? false : 'openssl is not installed'

/** Creates a self-signed certificate for localhost. */
function certificate(dir: string): { readonly cert: Buffer; readonly key: Buffer } {
  const [cert, key] = [join(dir, 'cert.pem'), join(dir, 'key.pem')]
  const out = ['-keyout', key, '-out', cert, '-days', '2']
  const name = ['-subj', '/CN=gyre', '-addext', 'subjectAltName=IP:127.0.0.1,DNS:localhost']
  spawnSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', ...out, ...name])
  return { cert: readFileSync(cert), key: readFileSync(key) }
}

ifAddressOf(t)?.test(
  'members forward requests over TLS with client certificates',
  { skip },
  async (t) => {
    const pair = certificate(t.testdir())
    const tls = { ca: pair.cert, ...pair }
    const all = await webNodes(t, 2, (id) => (_incoming, response) => void response.end(id), {
      tls,
    })
    // Each server accepts only clients that present a certificate.
    const servers = all.map(({ server }) => {
      const [listener] = server.listeners('request')
      const options = { ...tls, requestCert: true, rejectUnauthorized: true }
      return createTls(options, listener as never)
    })
    const ports = await Promise.all(
      servers.map(async (server) => {
        await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
        return (server.address() as AddressInfo).port
      }),
    )
    t.teardown(() => servers.forEach((server) => (server.closeAllConnections(), server.close())))
    const addresses = [`localhost:${ports[0]}`, `127.0.0.1:${ports[1]}`]
    all.forEach(({ cluster }, i) => cluster.setMeta(Buffer.from(addresses[i])))
    const seen = (by: number, of: number): string => {
      return Buffer.from(all[by].cluster.member(`m${of}`)?.meta ?? '').toString()
    }
    await until(() => seen(0, 1) === addresses[1] && seen(1, 0) === addresses[0])
    const agent = new Agent({ connect: { ...tls, checkServerIdentity: () => undefined } })
    for (const [i, owner] of ['m1', 'm0'].entries()) {
      const url = `https://127.0.0.1:${ports[i]}${pathOf(all[0].ring, owner)}`
      // A member's certificate is checked against the member's address, not against the Host header.
      const answer = await request(url, { dispatcher: agent, headers: { host: 'shop.example' } })
      t.same([answer.statusCode, await answer.body.text()], [200, owner])
    }
    await agent.close()
  },
)

t.test('requests from an HTTP/2 client are forwarded', async (t) => {
  const slow = { now: false, asked: 0, gone: 0 }
  const all = await webNodes(t, 2, (id) => async (incoming, response) => {
    if (slow.now) {
      slow.asked++
      return void response.once('close', () => void slow.gone++)
    }
    let length = 0
    for await (const part of incoming) length += (part as Buffer).length
    response.end(`${id} ${incoming.method} ${length}`)
  })
  const [listener] = all[0].server.listeners('request')
  const server = createH2(listener as never)
  const sessions = new Set<ServerHttp2Session>()
  server.on('session', (session) => void sessions.add(session))
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
  const client = connectH2(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  t.teardown(() => {
    client.destroy()
    sessions.forEach((session) => session.destroy())
    server.close()
  })
  for (const owner of ['m0', 'm1']) {
    for (const [method, length] of [
      ['GET', 0],
      ['POST', 0],
      ['POST', 5],
      ['POST', 300_000],
    ] as const) {
      const stream = client.request({ ':method': method, ':path': pathOf(all[0].ring, owner) })
      if (method === 'POST') stream.end('x'.repeat(length))
      let text = ''
      for await (const part of stream) text += String(part)
      t.equal(text, `${owner} ${method} ${length}`)
    }
  }
  // A cancelled request must also be cancelled at the owner, or it would block a handoff of the
  // slot.
  slow.now = true
  const given = client.request({ ':path': pathOf(all[0].ring, 'm1') })
  given.on('error', () => {})
  await until(() => slow.asked === 1)
  given.close(8)
  await until(() => slow.gone === 1)
  t.equal(slow.asked, 1)
  slow.now = false
})
