import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { PrivatePathMatcher } from '../../../lib/adapters/sidecar/private-path-matcher.js'
import { Sidecar, type ServiceSettings } from '../../../lib/adapters/sidecar/index.js'
import { keySource } from '../../../lib/cli/config.js'
import { ROUTED } from '../http/frameworks.js'
import { raw } from '../../support/raw.js'
import { join } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'

// Tests that clients cannot reach the HTTP paths through which an agent transfers slot state. A
// client with access to these paths could read, erase or forge the state of all users.

const inner = new PrivatePathMatcher(['/slots/acquire', '/slots/release'])

/**
 * Returns every request target that results from applying one or two transformations to
 * `/slots/acquire`.
 */
function spellings(): string[] {
  const changes: ((target: string) => string)[] = [
    (target) => target.replace('s', '%73'),
    (target) => target.replace('acq', 'ACQ'),
    (target) => target.replace('/acq', '%2Facq'),
    (target) => target.replace('/acq', '//acq'),
    (target) => target.replace('/acq', '\\acq'),
    (target) => target.replace('/acq', ';a=b/acq'),
    (target) => target.replace('/acq', '/./acq'),
    (target) => target.replace('/acq', '/x/%2e%2e/acq'),
    (target) => `/x/..${target}`,
    (target) => `/${target}`,
    (target) => `//host${target}`,
    (target) => `http://host${target}`,
    (target) => `${target}/`,
    (target) => `${target}//..`,
    (target) => `${target}/x%2Fy/..`,
    (target) => `${target}/x`,
    (target) => `${target};a=b`,
    (target) => `${target}?a=b`,
    (target) => `${target}#a`,
    (target) => `${target}%00`,
    (target) => `${target}.json`,
  ]
  const once = changes.map((change) => change('/slots/acquire'))
  return [...new Set([...once, ...once.flatMap((one) => changes.map((change) => change(one)))])]
}

t.test(
  'the agent blocks every spelling that a framework routes to an agent-only path',
  async (t) => {
    for (const [name, make] of Object.entries(ROUTED)) {
      const server = createServer(await make()).listen(0, '127.0.0.1')
      await once(server, 'listening')
      t.teardown(() => server.close())
      const { port } = server.address() as AddressInfo
      const taken: string[] = []
      for (const target of spellings()) {
        const end = 'host: x\r\nconnection: close\r\ncontent-length: 0\r\n\r\n'
        const answer = await raw(port, `POST ${target} HTTP/1.1\r\n${end}`)
        if (answer.endsWith('state')) taken.push(target)
      }
      t.ok(taken.length > 20, `${name} accepts ${taken.length} spellings`)
      t.same(
        taken.filter((target) => !inner.has(target)),
        [],
        name,
      )
    }
  },
)

/**
 * Starts an agent and a service. The service records each request, together with the names of the
 * request's gyre headers.
 */
async function agentOf(t: Test, id: string, more: Partial<ServiceSettings>, seeds: string[] = []) {
  const asked: string[] = []
  const service = createServer(async (request, response) => {
    const names = Object.keys(request.headers).filter((name) => name.startsWith('gyre'))
    asked.push(`${request.method} ${request.url?.split('?')[0]} ${names.join()}`)
    await text(request)
    response.end('state')
  }).listen(0, '127.0.0.1')
  await once(service, 'listening')
  t.teardown(() => service.close())
  const settings: ServiceSettings = {
    url: `http://127.0.0.1:${(service.address() as AddressInfo).port}`,
    listen: '127.0.0.1:0',
    address: undefined,
    keyOf: keySource('header x-user') as ServiceSettings['keyOf'],
    ring: 'web',
    slots: 16,
    health: '/healthz',
    acquire: undefined,
    release: undefined,
    ...more,
  }
  const lines: string[] = []
  const log = (_fields: object, line: string): void => void lines.push(line)
  const logger = { trace() {}, debug() {}, info() {}, warn: log, error: log }
  const cluster = await join(t, { id, weight: 0, seeds, logger })
  const sidecar = await Sidecar.start({ cluster }, { ...settings, weight: 1 })
  t.teardown(() => sidecar.close())
  return { cluster, asked, lines, port: Number(sidecar.endpoint.split(':')[1]) }
}

t.test(
  "clients cannot request agent-only paths, and the agent's own requests are marked",
  async (t) => {
    const paths = {
      acquire: '/slots/acquire',
      release: '/slots/release',
      invalidate: '/slots/invalidate',
    }
    // This agent has no reserved paths, so it forwards everything. It starts first, because it cannot
    // receive the state of a slot.
    const open = await agentOf(t, 'open', {})
    await until(() => open.cluster.ring('web').owned.length === 16)
    const guarded = await agentOf(t, 'guarded', paths, [open.cluster.self.endpoint])
    const ring = guarded.cluster.ring('web')
    await until(() => ring.owned.length > 0 && open.cluster.ring('web').owned.length > 0)
    await Promise.all([ring.settled(), open.cluster.ring('web').settled()])
    const acquisitions = () => guarded.asked.filter((line) => line.includes('/slots/acquire'))
    await until(() => acquisitions().length === ring.owned.length)
    const user = Array.from({ length: 99 }, (_, i) => `u${i}`).find((key) => ring.owns(key))
    const ask = (
      port: number,
      target: string,
      more: readonly string[] = [],
      body = '',
    ): Promise<string> => {
      const own = [`x-user: ${user}`, 'gyre-agent: 1', 'Gyre_Agent: 1', 'gyre.agent: 1']
      const lines = [`POST ${target} HTTP/1.1`, 'host: x', ...own, `content-length: ${body.length}`]
      return raw(port, [...lines, ...more, '', body].join('\r\n'))
    }
    const close = ['connection: close']
    const upgrade = ['connection: upgrade', 'upgrade: websocket']
    const http2 = [
      'connection: upgrade, http2-settings, close',
      'upgrade: h2c',
      'http2-settings: AAM',
    ]
    const long = 'x'.repeat(300_000)
    guarded.asked.length = 0
    t.match(await ask(guarded.port, '/users', close), /^HTTP\/1.1 200 [^]*state$/)
    for (const [name, { port }] of Object.entries({ directly: guarded, 'over a member': open })) {
      const refusal =
        /^HTTP\/1.1 403 Forbidden\r\n[^]*\r\n\r\nthis path and its subpaths are reserved for the gyre agent/
      t.match(await ask(port, '/slots/release?slot=1&token=2', close), refusal, name)
      t.match(await ask(port, '/slots/acquire?slot=1', close, long), refusal, `${name}, with state`)
      t.match(await ask(port, '/slots/acquire', upgrade), refusal, `${name}, as an upgrade`)
      t.match(await ask(port, '/slots/invalidate?slot=1', close), refusal)
    }
    t.match(
      await ask(guarded.port, '/slots/acquire', http2),
      /403 Forbidden/,
      'with an offer of HTTP/2',
    )
    const clients = guarded.asked.filter((line) => !line.includes('/healthz'))
    t.same(clients, ['POST /users gyre-slot,gyre-token'], 'no blocked request reaches the service')
    t.match(
      await ask(guarded.port, '/healthz', close),
      /^HTTP\/1.1 200 /,
      'the health check path stays open to load balancers',
    )
    const reports = guarded.lines.filter((line) => line.includes('reserved for the agent'))
    t.equal(reports.length, 1, 'blocked requests are reported once in ten seconds')
    t.match(reports[0], /: 1; most recent: POST \/slots\/release\?slot=1&token=2, from 127.0.0.1$/)
    guarded.asked.length = 0
    await guarded.cluster.leave()
    t.ok(
      guarded.asked.includes('POST /slots/release gyre-agent'),
      'a request from the agent is marked with a header',
    )
  },
)
