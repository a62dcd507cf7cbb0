import { once } from 'node:events'
import { createServer, get, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { keySource } from '../../../lib/cli/config.js'
import { Sidecar, type ServiceSettings } from '../../../lib/adapters/sidecar/index.js'
import { LocalServiceHttpClient } from '../../../lib/adapters/sidecar/local-service-http-client.js'
import { StickySessions } from '../../../lib/adapters/sidecar/sticky-sessions.js'
import { componentsOf } from '../../support/components.js'
import { raw } from '../../support/raw.js'
import { join } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'
import '../../support/children.js'

// Tests how a service behind sidecar agents behaves from the point of view of its clients.

/** Starts two instances of a service, each with its own agent. */
async function copies(
  t: Test,
  answer: (copy: number, asked: IncomingMessage, response: ServerResponse) => void,
  { key, ...more }: Partial<ServiceSettings> & { readonly key: string },
) {
  const all = []
  for (const copy of [0, 1]) {
    const service = createServer((...exchange) => answer(copy, ...exchange))
    service.listen(0, '127.0.0.1')
    await once(service, 'listening')
    t.teardown(() => service.close().closeAllConnections())
    const lines: string[] = []
    const log = (_fields: object, line: string): void => void lines.push(line)
    const logger = { trace() {}, debug() {}, info() {}, warn: log, error: log }
    const seeds = all.map(({ cluster }) => cluster.self.endpoint)
    const weight = more.health === undefined ? 1 : 0
    const cluster = await join(t, { id: `m${copy}`, seeds, weight, logger })
    const sidecar = await Sidecar.start(
      { cluster },
      {
        url: `http://127.0.0.1:${(service.address() as AddressInfo).port}`,
        listen: '127.0.0.1:0',
        address: undefined,
        keyOf: keySource(key) as ServiceSettings['keyOf'],
        hasSessions: key === 'session',
        ring: 'web',
        slots: 16,
        health: undefined,
        acquire: undefined,
        release: undefined,
        weight: 1,
        ...more,
      },
    )
    t.teardown(() => sidecar.close())
    all.push({ cluster, sidecar, service, lines })
  }
  const rings = all.map(({ cluster }) => cluster.ring('web'))
  await until(() => rings.every(({ owned }) => owned.length > 0))
  await Promise.all(rings.map((ring) => ring.settled()))
  return all
}

/** An HTTP client that stores cookies as a browser does. */
class CookieClient {
  private readonly cookies = new Map<string, string>()

  async get(endpoint: string, path: string): Promise<string> {
    const cookie = [...this.cookies].map(([name, value]) => `${name}=${value}`).join('; ')
    const answer = await fetch(`http://${endpoint}${path}`, { headers: cookie ? { cookie } : {} })
    for (const given of answer.headers.getSetCookie()) {
      const [, name, value] = /^([^=]+)=([^;]*)/.exec(given) as RegExpExecArray
      this.cookies.set(name, value)
    }
    return answer.text()
  }
}

t.test(
  "with `key: session`, a client's requests stay with the instance that holds its login",
  async (t) => {
    const known = [new Map<string, string>(), new Map<string, string>()]
    let logins = 0
    const all = await copies(
      t,
      (copy, { url, headers }, response) => {
        const sid = String(headers.cookie).replace('sid=', '')
        if (url === '/page') return response.end(known[copy].get(sid) ?? 'who are you?')
        if (url === '/open') return response.end('hello')
        // Issue a new session id at each login, as frameworks do to prevent session fixation.
        known[copy].set(`${++logins}`, `user of ${copy}`)
        return response.writeHead(200, { 'set-cookie': `sid=${logins}` }).end('welcome')
      },
      { key: 'session' },
    )
    for (let i = 0; i < 12; i++) {
      const browser = new CookieClient()
      const endpoint = (n: number): string => all[(i + n) % 2].sidecar.endpoint
      t.equal(await browser.get(endpoint(0), '/open'), 'hello')
      for (const login of [1, 2]) {
        t.equal(await browser.get(endpoint(login), '/login'), 'welcome')
        for (const n of [0, 1]) t.match(await browser.get(endpoint(n), '/page'), /^user of/)
      }
    }
  },
)

t.test("the setting hangMs becomes the ring's option", async (t) => {
  const settings = { key: 'header x-user', acquire: '/acquire', hangMs: 2_000 }
  const [{ cluster }] = await copies(t, (_copy, _asked, response) => response.end(), settings)
  t.same(componentsOf(cluster).rings.waits, [['web', 2_000]])
})

t.test('a busy service keeps its slots for silenceMs', async (t) => {
  const state = { isBusy: false }
  const all = await copies(
    t,
    async (copy, _asked, response) => {
      if (copy === 0) await until(() => !state.isBusy)
      response.end(`${copy}`)
    },
    { key: 'header x-user', health: '/healthz', silenceMs: 4_000 },
  )
  const ring = all[0].cluster.ring('web')
  const user = Array.from({ length: 99 }, (_, i) => `${i}`).find((one) => ring.owns(one)) as string
  const ask = async (headers: Record<string, string> = {}): Promise<string> => {
    const answer = await fetch(`http://${all[0].sidecar.endpoint}/`, { headers })
    return `${answer.status} ${await answer.text()}`
  }
  state.isBusy = true
  const slow = ask({ 'x-user': user })
  await sleep(3_000)
  t.ok(ring.owns(user), 'the member keeps its slot while the service is busy for three seconds')
  state.isBusy = false
  t.equal(await slow, '200 0')
  state.isBusy = true
  await until(() => !ring.owns(user))
  state.isBusy = false
  await until(() => ring.owns(user))
})

t.test(
  'a service that refuses connections loses its slots without a wait for silenceMs',
  async (t) => {
    const all = await copies(t, (copy, _asked, response) => void response.end(`${copy}`), {
      key: 'header x-user',
      health: '/healthz',
      silenceMs: 600_000,
    })
    const ring = all[0].cluster.ring('web')
    t.not(ring.owned.length, 0)
    all[0].service.close().closeAllConnections()
    await until(() => ring.owned.length === 0)
    const response = await fetch(`http://${all[0].sidecar.endpoint}/`)
    t.equal(await response.text(), '1', 'a request without a key goes to a healthy instance')
  },
)

/**
 * Starts a service that responds with `answer`, and an agent that checks its health at the path
 * `health`.
 */
async function checked(
  t: Test,
  health: string,
  answer: (asked: IncomingMessage, response: ServerResponse) => void,
) {
  const service = createServer(answer)
  service.listen(0, '127.0.0.1')
  await once(service, 'listening')
  t.teardown(() => service.close().closeAllConnections())
  const lines: string[] = []
  const log = (_fields: object, line: string): void => void lines.push(line)
  const logger = { trace() {}, debug() {}, info() {}, warn: log, error: log }
  const cluster = await join(t, { id: 'm0', weight: 0, logger })
  const url = `http://127.0.0.1:${(service.address() as AddressInfo).port}`
  const paths = { health, acquire: undefined, release: undefined, address: undefined }
  const own = { ring: 'web', slots: 16, keyOf: () => undefined, weight: 1 }
  const settings = { url, listen: '127.0.0.1:0', ...paths, ...own }
  const sidecar = await Sidecar.start({ cluster }, settings)
  t.teardown(() => sidecar.close())
  return { cluster, sidecar, service, lines }
}

t.test('a wrong health check path is reported immediately', async (t) => {
  const { sidecar, service, lines } = await checked(t, '/health', (_asked, response) => {
    response.writeHead(404).end()
  })
  await until(() => lines.length > 0)
  await sleep(600)
  t.same(lines, [
    'gyre: the health check /health returned status 404; the service will not be assigned any slots until its health check returns a 2xx status',
  ])
  const answer = await fetch(`http://${sidecar.endpoint}/`)
  t.match(await answer.text(), /^no instance of the service is healthy; see the agent log/)
  t.same([answer.status, answer.headers.get('retry-after')], [503, '1'])
  service.close().closeAllConnections()
  await until(() => lines.length > 1)
  t.match(lines[1], 'gyre: the service is not responding at http://127.0.0.1:')
})

t.test('a health check response that arrives after the agent has stopped is ignored', async (t) => {
  const held: ServerResponse[] = []
  const { cluster, lines } = await checked(t, '/healthz', (_asked, response) => {
    held.push(response)
  })
  await until(() => held.length > 0)
  await cluster.leave()
  held[0].end()
  await sleep(300)
  t.equal(held.length, 1, 'no further health check is sent')
  t.same(lines, [])
})

t.test('a response that cannot be forwarded is reported and not retried', async (t) => {
  let asked = 0
  const all = await copies(
    t,
    (_copy, _asked, response) => {
      asked++
      response.writeHead(200, { link: 'x'.repeat(2_000_000) }).end()
    },
    { key: 'header x-user' },
  )
  const [{ sidecar, service, lines }] = all
  const endpoint = `http://${sidecar.endpoint}/`
  for (let i = 0; i < 2; i++) {
    const answer = await fetch(endpoint)
    t.match([answer.status, await answer.text()], [502, /invalid HTTP response, or its headers/])
  }
  t.equal(asked, 2)
  t.equal(lines.length, 1, 'the failure is reported once in 10 s')
  t.match(lines[0], /could not forward a response from the service: GET \/: /)
  // The same failure must also be handled by a client that has no error callback.
  const { port } = service.address() as AddressInfo
  const alone = new LocalServiceHttpClient(`http://127.0.0.1:${port}`)
  const front = createServer((...exchange) => void alone.answer(...exchange, undefined))
  front.listen(0, '127.0.0.1')
  await once(front, 'listening')
  t.equal((await fetch(`http://127.0.0.1:${(front.address() as AddressInfo).port}/`)).status, 502)
  alone.close()
  front.close().closeAllConnections()
})

t.test(
  '`OPTIONS *` is answered locally, and a listen address that is in use is reported',
  async (t) => {
    const all = await copies(t, (_copy, _asked, response) => response.end(), { key: 'session' })
    const port = Number(all[0].sidecar.endpoint.split(':')[1])
    const asked = 'OPTIONS * HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n'
    t.match(await raw(port, asked), /^HTTP\/1.1 200 OK\r\n/)
    const taken = { url: 'http://127.0.0.1:1', listen: all[0].sidecar.endpoint, address: undefined }
    const paths = { health: undefined, acquire: undefined, release: undefined }
    const own = { ring: 'other', slots: 16, keyOf: () => undefined, weight: 1 }
    const second = Sidecar.start({ cluster: all[0].cluster }, { ...taken, ...paths, ...own })
    await t.rejects(second, { code: 'BIND_FAILED', message: /cannot listen on 127/ })
  },
)

t.test('a client is assigned a session key even if this member owns no slots', (t) => {
  const sessions = new StickySessions({ owns: () => false })
  const request = { headers: {}, rawHeaders: [] } as unknown as IncomingMessage
  sessions.assignKey(request, { writeHead: () => {} } as unknown as ServerResponse)
  t.match(sessions.keyOf(request), /^[0-9a-f-]{36}$/)
  t.end()
})

t.test('a dead service is logged once, for a request or a WebSocket handshake', async (t) => {
  const all = await copies(t, (_copy, _asked, response) => response.end(), { key: 'header x-user' })
  const kinds = [{}, { connection: 'upgrade', upgrade: 'websocket' }]
  for (const [copy, { sidecar, service, lines }] of all.entries()) {
    const send = () =>
      once(
        get(`http://${sidecar.endpoint}/`, { headers: kinds[copy], agent: false }),
        'response',
      ).then(
        ([response]) => response.resume().statusCode,
        ({ code }) => code,
      )
    const logged = () => lines.filter((line) => line.includes('service'))
    t.same([await send(), logged()], [200, []])
    const { port } = service.address() as AddressInfo
    service.close().closeAllConnections()
    for (let i = 0; i < 2; i++) t.equal(await send(), [502, 'ECONNRESET'][copy])
    t.equal(logged().length, 1)
    t.match(logged()[0], `127.0.0.1:${port} did not respond to a request; set service.health`)
  }
})
