import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { connect as connectH2, createServer as createH2, type ServerHttp2Session } from 'node:http2'
import { connect, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import type { Dispatcher } from 'undici'
import { GyreError } from '../../../lib/base/error.js'
import { type RelayOutcome, ResponseRelay } from '../../../lib/adapters/http/response-relay.js'
import type { DownstreamClient } from '../../../lib/adapters/http/downstream-client.js'
import { fetchOnRing } from '../../../lib/adapters/http/index.js'
import {
  type ListenerDeps,
  otherOwner,
  runIfOwner,
} from '../../../lib/adapters/http/listener-options.js'
import { OwnerSearch } from '../../../lib/adapters/http/owner-search.js'
import type { ClusterRing, SlotContext } from '../../../lib/index.js'
import { agent, ask } from '../../support/ask.js'
import { raw } from '../../support/raw.js'
import { until } from '../../support/until.js'
import { pathOf, webNodes } from '../../support/web-nodes.js'

// Tests error handling and edge cases in the forwarding of HTTP requests to their owner.

t.teardown(() => agent.destroy())

t.test(
  'a request whose key moves just before the handler starts is treated as not handled',
  async (t) => {
    const lost = new GyreError('NOT_OWNER', 'it has just moved')
    const parts = {
      ring: { owns: () => true },
      run: () => Promise.reject(lost),
    } as unknown as ListenerDeps
    t.equal(await runIfOwner(parts, 'key', () => Promise.resolve()), false)
    const run = (_key: unknown, work: (own: SlotContext) => Promise<void>): Promise<void> =>
      work({} as SlotContext)
    const begun = runIfOwner({ ...parts, run } as ListenerDeps, 'key', () => Promise.reject(lost))
    await t.rejects(
      begun,
      { code: 'NOT_OWNER' },
      'an error from the handler is passed on unchanged',
    )
    for (const error of [new Error('a bug'), new GyreError('CLOSED', 'a bug')]) {
      const odd = { ...parts, run: () => Promise.reject(error) } as ListenerDeps
      const broken = runIfOwner(odd, 'key', () => Promise.resolve())
      await t.rejects(broken, { message: 'a bug' })
    }
  },
)

t.test('a member names an owner only if it knows one other than itself', async (t) => {
  const ring = (member: object | undefined): ClusterRing => {
    return { owner: () => member && { member } } as unknown as ClusterRing
  }
  const owners = [undefined, { id: 'a', isSelf: true }, { id: 'b', isSelf: false }]
  t.same(
    owners.map((one) => otherOwner(ring(one), 'key')),
    ['', '', 'b'],
  )
})

t.test('a request whose URL has been decoded by middleware is rejected', async (t) => {
  const all = await webNodes(t, 2, (id) => (_incoming, response) => void response.end(id), {
    keyOf: ({ headers }) => String(headers.key),
  })
  all[0].server.prependListener('request', (incoming) => {
    incoming.url = decodeURI(String(incoming.url))
  })
  const key = pathOf(all[0].ring, 'm1')
  const refused = await ask(all[0].port, 'GET', '/%E2%82%AC', undefined, { key })
  t.match(refused, { status: 400, body: /characters that HTTP does not allow/ })
})

t.test('a response with a non-ASCII reason phrase is still forwarded', async (t) => {
  const all = await webNodes(t, 2, () => (_incoming, response) => {
    response.statusMessage = 'Créé'
    response.end(Buffer.from('ok'))
  })
  const answer = await ask(all[0].port, 'GET', pathOf(all[0].ring, 'm1'))
  t.match(answer, { status: 200, body: 'ok' })
})

t.test('a request whose body has been consumed by other code cannot be forwarded', async (t) => {
  const all = await webNodes(t, 2, () => () => {})
  const faults: string[] = []
  all[0].cluster.on('fault', ({ message }) => void faults.push(message))
  const [listener] = all[0].server.listeners('request')
  all[0].server.removeAllListeners('request')
  all[0].server.on('request', async (incoming, response) => {
    for await (const _part of incoming);
    listener(incoming, response)
  })
  const path = pathOf(all[0].ring, 'm1')
  for (const type of ['multipart/form-data', undefined]) {
    const headers: Record<string, string> = type === undefined ? {} : { 'content-type': type }
    t.match(await ask(all[0].port, 'POST', path, 'lost', headers), { status: 500 })
  }
  t.match(faults, [
    /body of type "multipart\/form-data" because other middleware has already read the body/,
    /body of type "unknown" because/,
  ])
})

t.test('a parsed body is serialised again according to its content type', async (t) => {
  const parsed: { body: unknown } = { body: undefined }
  const all = await webNodes(t, 2, () => async (incoming, response) => {
    let text = ''
    for await (const part of incoming) text += String(part)
    response.end(`${incoming.headers['content-type']} ${text}`)
  })
  const [listener] = all[0].server.listeners('request')
  all[0].server.removeAllListeners('request')
  all[0].server.on('request', async (incoming, response) => {
    for await (const _part of incoming);
    listener(Object.assign(incoming, parsed), response)
  })
  const path = pathOf(all[0].ring, 'm1')
  const form = 'application/x-www-form-urlencoded'
  for (const [type, body, expected] of [
    ['text/plain; charset=latin1', 'hello', 'text/plain hello'],
    ['image/png; a=b', Buffer.from('bytes'), 'image/png; a=b bytes'],
    [form, { a: { b: '1' }, c: null }, `${form} a%5Bb%5D=1&c=`],
  ] as const) {
    parsed.body = body
    const asked = await ask(all[0].port, 'POST', path, 'x', { 'content-type': type })
    t.same(asked, { status: 200, body: expected })
  }
})

t.test('a request without a key is handled by the member that receives it', async (t) => {
  const [{ port, cluster }] = await webNodes(
    t,
    2,
    (id) => (incoming, response, own) => {
      response.end(`${id} ${String(own)}`)
      if (incoming.url === '/throws') throw new Error('too late to matter')
    },
    { keyOf: ({ url }) => (url === '*' ? 'never asked for' : undefined) },
  )
  cluster.on('fault', () => {})
  t.same(await ask(port, 'GET', '/x'), { status: 200, body: 'm0 undefined' })
  t.same(await ask(port, 'OPTIONS', '*'), { status: 200, body: 'm0 undefined' })
  t.same(await ask(port, 'GET', '/throws'), { status: 200, body: 'm0 undefined' })
})

t.test('a silent owner gives 502, an unreachable owner 503, and a ring error 500', async (t) => {
  const all = await webNodes(t, 2, () => () => {}, { timeoutMs: 1_500 })
  const [{ ring, port, cluster }, other] = all
  other.server.removeAllListeners('request')
  t.match(await ask(port, 'GET', pathOf(ring, 'm1')), { status: 502 })
  Object.assign(ring.peers.tokens, { fetch: () => Promise.reject(new Error('it has just gone')) })
  t.match(await ask(port, 'GET', pathOf(ring, 'm1')), { status: 503 })
  const faults: string[] = []
  cluster.on('fault', ({ message }) => void faults.push(message))
  ring.run = () => Promise.reject(new GyreError('BUSY', 'not now'))
  t.match(await ask(port, 'GET', pathOf(ring, 'm0')), { status: 500 })
  t.same(faults, ['not now'])
})

t.test(
  'a client that disconnects in the middle of its request does not block a handoff',
  async (t) => {
    let handled = 0
    const all = await webNodes(t, 2, () => () => void handled++)
    const path = pathOf(all[0].ring, 'm1')
    for (const length of [100, 1_000_000]) {
      const socket = connect(all[0].port, '127.0.0.1')
      socket.write(`POST ${path} HTTP/1.1\r\nhost: x\r\ncontent-length: ${length}\r\n\r\nhalf`)
      await once(all[0].server, 'request')
      socket.destroy()
      await sleep(50)
    }
    t.equal(handled, 0)
    await all[1].cluster.leave()
    t.ok(all[0].ring.owns(path), 'the slot moves despite the disconnected client')
  },
)

t.test(
  'a request is not handled if its client disconnected while the request was waiting',
  async (t) => {
    let handled = 0
    const [{ server, port, ring }] = await webNodes(t, 1, () => () => void handled++)
    const [listener] = server.listeners('request')
    server.removeAllListeners('request')
    const passedOn = new Promise<void>((resolve) => {
      server.on('request', async (incoming, response) => {
        await once(response, 'close')
        listener(incoming, response)
        resolve()
      })
    })
    const socket = connect(port, '127.0.0.1')
    socket.write(`GET /x HTTP/1.1\r\nhost: x\r\n\r\n`)
    await once(server, 'request')
    socket.destroy()
    await passedOn
    await ring.run('/x', () => {})
    t.equal(handled, 0)
  },
)

t.test('a request that gets no connection in time fails and is never sent', async (t) => {
  const client = { onGone: () => () => {} } as unknown as DownstreamClient
  for (const isConnected of [false, true]) {
    const refused = await new Promise<RelayOutcome>((resolve) => {
      const never = new ResponseRelay({
        client,
        settle: resolve,
        expectsAck: isConnected,
      })
      if (isConnected) never.onRequestStart({} as Dispatcher.DispatchController)
      never.onResponseError(undefined, new Error('other side closed'))
    })
    t.same(
      refused,
      { outcome: 'failed', sent: false, isUnacknowledged: isConnected },
      'a request that was written without an acknowledgement is marked as such',
    )
  }
  const aborted: string[] = []
  const controller = {
    abort: (error: Error) => void aborted.push(error.message),
  } as unknown as Dispatcher.DispatchController
  let answer!: ResponseRelay
  const passed = await new Promise<RelayOutcome>((resolve) => {
    const search = { onTimeout: (expire: () => void) => (setImmediate(expire), () => {}) }
    answer = new ResponseRelay({ client, settle: resolve, search, expectsAck: true })
  })
  t.same(passed, { outcome: 'failed', sent: false })
  answer.onRequestStart(controller)
  t.same(aborted, ['the owner did not accept the request in time'])
})

t.test('a buffered body is replayed to the local handler when the slot moves back', async (t) => {
  const all = await webNodes(t, 2, (id) => async (incoming, response) => {
    t.notOk(
      incoming.readableDidRead,
      'the replayed body appears unread, as some frameworks require',
    )
    let text = ''
    for await (const part of incoming) text += String(part)
    response.end(`${id} ${text}`)
  })
  const [{ ring, port }, other] = all
  const path = pathOf(ring, 'm0')
  other.ring.owns = () => false
  other.ring.owner = () => undefined
  for (const text of ['x', 'hello', 'long'.repeat(50_000)]) {
    const { owner, owns } = ring
    const isHere = owns.bind(ring)
    let asked = 0
    ring.owns = (key) => asked++ > 0 && isHere(key)
    ring.owner = (key) =>
      ({ ...owner.call(ring, key), member: all[0].cluster.member('m1') }) as never
    t.same(await ask(port, 'POST', path, text), { status: 200, body: `m0 ${text}` })
    Object.assign(ring, { owner, owns })
  }
})

t.test('the error explains why no owner was found', async (t) => {
  const [{ ring, cluster }] = await webNodes(t, 1, () => () => {})
  const seeking = new OwnerSearch({ ring, timeoutMs: 300, isTimeoutSet: true }, 'x')
  t.equal(seeking.next(), undefined)
  for (const owner of ['', 'm7', 'm7']) seeking.refused(cluster.self, owner)
  t.equal(
    seeking.failure.message,
    `no owner of slot ${ring.slotOf('x')} of ring "web" accepted the request within 300 ms: ` +
      'this member is the designated owner, but its ownership is not confirmed (1×), ' +
      '"m0" rejected the request and did not name another owner (1×), ' +
      '"m0" rejected the request and redirected to "m7" (2×)',
  )
})

t.test('an invalid result of addressOf is reported once', async (t) => {
  const addressOf = (): string => 'http://m1'
  const all = await webNodes(t, 2, () => () => {}, { addressOf, timeoutMs: 200 })
  const faults: string[] = []
  all[0].cluster.on('fault', ({ code, message }) => {
    if (code === 'BAD_OPTION') faults.push(message)
  })
  const path = pathOf(all[0].ring, 'm1')
  t.match(await ask(all[0].port, 'GET', path), { status: 503 })
  t.match(await ask(all[0].port, 'GET', path), { status: 503 })
  t.same(faults, ['addressOf("m1"): expected host:port, got "http://m1"'])
})

t.test(
  'a request that arrives on a Unix socket keeps the forwarding headers that it has',
  async (t) => {
    const all = await webNodes(t, 2, () => (incoming, response) => {
      const from = String(incoming.socket.remoteAddress)
      response.end(JSON.stringify({ ...incoming.headers, from }))
    })
    const local = createServer(all[0].server.listeners('request')[0] as never)
    // Use the system's temporary folder, because the path of a Unix socket must be short.
    const dir = mkdtempSync(join(tmpdir(), 'gyre-'))
    t.teardown(() => rmSync(dir, { recursive: true }))
    const path = join(dir, 'web.sock')
    local.listen(path)
    await once(local, 'listening')
    t.teardown(() => local.close())
    const target = pathOf(all[0].ring, 'm1')
    const before = 'x-forwarded-for: 10.1.1.1\r\nx-forwarded-for: 10.1.1.2\r\n'
    const text = await raw(path, `GET ${target} HTTP/1.0\r\n${before}\r\n`)
    const headers = JSON.parse(text.slice(text.indexOf('{')))
    t.match(headers, { 'x-forwarded-for': '10.1.1.1, 10.1.1.2', via: '1.0 gyre' })
    t.equal(headers['x-forwarded-proto'], undefined)
    t.equal(
      headers.from,
      'undefined',
      'the owner sees no client address, like the receiving member',
    )
  },
)

t.test('an HTTP/2 client sees an error when the response is interrupted', async (t) => {
  const all = await webNodes(t, 1, () => (_incoming, response) => {
    response.write('half')
    throw new Error('no')
  })
  all[0].cluster.on('fault', () => {})
  const server = createH2(all[0].server.listeners('request')[0] as never)
  const sessions = new Set<ServerHttp2Session>()
  server.on('session', (session) => void sessions.add(session))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connectH2(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  t.teardown(() => {
    client.destroy()
    sessions.forEach((session) => session.destroy())
    server.close()
  })
  const stream = client.request({ ':path': '/x' })
  stream.resume()
  await t.rejects(once(stream, 'end'), { code: 'ERR_HTTP2_STREAM_ERROR' })
})

t.test('response trailers are forwarded', async (t) => {
  const all = await webNodes(t, 2, () => (_incoming, response) => {
    response.writeHead(200, { trailer: 'checksum' })
    response.write('body')
    response.addTrailers({ checksum: 'abc' })
    response.end()
  })
  const path = pathOf(all[0].ring, 'm1')
  const text = await raw(
    all[0].port,
    `GET ${path} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n`,
  )
  t.match(text, /\r\n0\r\nchecksum: abc\r\n\r\n$/)
})

t.test('a slow client receives the whole of a large response', async (t) => {
  const all = await webNodes(t, 2, () => (_incoming, response) => {
    response.end(Buffer.alloc(30_000_000))
  })
  const path = pathOf(all[0].ring, 'm1')
  const length = await new Promise<number>((resolve) => {
    request({ port: all[0].port, path, agent }, async (answer) => {
      let size = 0
      await sleep(200)
      for await (const part of answer) size += (part as Buffer).length
      resolve(size)
    }).end()
  })
  t.equal(length, 30_000_000)
})

t.test(
  'fetchOnRing responds with 502 or 504 when the owner may have handled the request',
  async (t) => {
    const all = await webNodes(t, 2, () => () => {}, { profile: 'local' })
    const began: string[] = []
    const fetchers = all.map(({ ring }) => {
      return fetchOnRing(ring, { keyOf: ({ url }) => new URL(url).pathname }, ({ url }) => {
        began.push(url)
        return new Promise(() => {})
      })
    })
    const path = pathOf(all[0].ring, 'm1')
    const asked = fetchers[0](new Request(`http://x${path}`, { method: 'POST' }))
    await until(() => began.length === 1)
    await all[1].cluster.close()
    t.equal((await asked).status, 502)
    t.equal(began.length, 1)
    const options = { keyOf: () => path, route: 'short', timeoutMs: 200 }
    const slow = fetchOnRing(all[0].ring, options, () => new Promise(() => {}))
    await until(() => all[0].ring.owns(path))
    const late = await slow(new Request('http://x/', { method: 'POST' }))
    t.same(
      [late.status, late.headers.get('retry-after')],
      [504, null],
      'the 504 invites no retry, because the request may still be handled',
    )
    const endless = new ReadableStream({
      pull: (to) => void to.enqueue(Buffer.alloc(2 ** 20)),
    })
    const long = new Request('http://x/', { method: 'POST', body: endless, duplex: 'half' })
    t.equal((await slow(long)).status, 413)
  },
)
