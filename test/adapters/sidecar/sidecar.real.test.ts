import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as createHttp, request, type IncomingMessage } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join as pathTo } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { WebSocket } from 'undici'
import { run } from '../../../lib/cli/dispatch.js'
import { splitEndpoint, type Endpoint } from '../../../lib/base/endpoint.js'
import { keySource } from '../../../lib/cli/config.js'
import { EventScriptRunner } from '../../../lib/cli/event-script-runner.js'
import { LocalServiceHttpClient } from '../../../lib/adapters/sidecar/local-service-http-client.js'
import '../../support/children.js'
import { FakeTerminal } from '../../cli/terminal.js'
import { echo } from '../http/frameworks.js'
import { freePort } from '../../support/free-port.js'
import { join } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'

const UPGRADE = { connection: 'upgrade', upgrade: 'websocket' }

/** Starts an in-process service that records the calls to its slot hooks. */
async function service(t: Test) {
  const state = {
    isWell: true,
    isHanging: false,
    holdsHooks: false,
    told: [] as string[],
    seen: '',
  }
  const server = createHttp(async (request, response) => {
    const { url = '', method, headers } = request
    const body = await text(request)
    if (url.startsWith('/missing')) response.statusCode = 404
    if (url === '/never') return void (state.isHanging = true)
    if (url.startsWith('/token/')) {
      if (state.seen !== '') response.setHeader('gyre-seen', state.seen)
      return void response.end(headers['gyre-token'])
    }
    if (url === '/parts') {
      response.write('one')
      await sleep(50)
    }
    if (url === '/healthz') response.statusCode = state.isWell ? 200 : 500
    if (url.startsWith('/slots')) state.told.push(`${method} ${url.split('?')[0]} ${body}`)
    if (url.startsWith('/slots') && state.holdsHooks) await until(() => !state.holdsHooks)
    if (url.startsWith('/break'))
      return void response.write('begun', () => request.socket.destroy())
    response.end(
      url.startsWith('/slots/release')
        ? 'kept'
        : `${headers['gyre-slot']}${headers.gyre_slot ?? ''} ${url} ${body}`,
    )
  })
  const upgraded = echo('service')
  server.on('upgrade', (request, socket, head) => {
    if (request.url === '/no/7')
      return void socket.end('HTTP/1.1 403 Forbidden\r\ncontent-length: 2\r\n\r\nno')
    upgraded(request, socket, head, undefined as never)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })
  return { state, server, port: (server.address() as AddressInfo).port }
}

t.test(
  'an agent proxies requests and WebSockets to a service, and calls its slot hooks',
  async (t) => {
    const folder = mkdtempSync(pathTo(tmpdir(), 'gyre-agent-'))
    t.teardown(() => rmSync(folder, { recursive: true }))
    const { state, port: own } = await service(t)
    const path = pathTo(folder, 'gyre.yaml')
    const lines = [
      'weight: 2',
      'ring: jobs:16',
      'events: /bin/false',
      'service:',
      `  url: http://127.0.0.1:${own}`,
      '  listen: 127.0.0.1:0',
      '  key: path 2',
      '  slots: 4',
      '  health: { path: /healthz, timeout: 20s }',
      '  acquire: /slots/acquire',
      '  release: /slots/release',
      '  invalidate: /slots/invalidate',
    ]
    writeFileSync(path, lines.join('\n'))
    const terminal = new FakeTerminal()
    const ended = run(['agent', '--json', '--id', 'a', '--config', path], terminal)
    const other = new FakeTerminal()
    await until(() => terminal.events('serving').length > 0 && terminal.events('ready').length > 0)
    const { endpoint } = terminal.events('serving')[0] as { endpoint: string }
    const ask = async (target: string, options = {}): Promise<string> => {
      const answer = await fetch(`http://${endpoint}${target}`, options)
      return `${answer.status} ${await answer.text()}`
    }
    await until(async () => /^200 [0-3] \/users\/7 $/.test(await ask('/users/7')))
    t.match(await ask('/users/7', { method: 'POST', body: 'hi' }), /^200 [0-3] \/users\/7 hi$/)
    t.match(await ask('/nokey'), /^200 undefined \/nokey $/)
    const forged = { headers: { 'gyre-slot': '9', gyre_slot: '9' } }
    t.match(
      await ask('/nokey', forged),
      /^200 undefined \/nokey $/,
      'a client cannot forge the internal headers',
    )
    const token = async (): Promise<bigint> => BigInt((await ask('/token/7')).slice(4))
    const higher = (await token()) + 1_000_000_000n
    for (const seen of ['none', `${higher}`]) {
      state.seen = seen
      const { headers } = await fetch(`http://${endpoint}/token/7`)
      t.equal(headers.get('gyre-seen'), null, 'the internal header is removed from the response')
      t.equal(
        headers.get('keep-alive'),
        'timeout=620',
        'the keep-alive timeout exceeds that of load balancers',
      )
    }
    state.seen = ''
    t.ok((await token()) > higher, 'the next token exceeds the one that the service reported')
    const read = state.told.filter((one) => one.startsWith('POST /slots/invalidate'))
    t.equal(read.length, 1, 'the service is asked to invalidate the slot once')
    await t.rejects(ask('/break/1'), 'an interrupted response fails the request')
    const socket = new WebSocket(`ws://${endpoint}/users/7`)
    const said = new Promise<unknown>((resolve) => {
      socket.addEventListener('message', ({ data }) => resolve(data))
    })
    socket.addEventListener('open', () => socket.send('hello'))
    t.equal(await said, 'service: hello')
    socket.close()
    const { port } = splitEndpoint(endpoint as Endpoint)
    const refused = request({
      port,
      path: '/no/7',
      headers: UPGRADE,
    })
    const [answer] = (await once(refused.end(), 'response')) as [IncomingMessage]
    t.same([answer.statusCode, await text(answer)], [403, 'no'])
    // Some clients offer an upgrade to HTTP/2 with every request.
    const offer = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': 'AAM' }
    const offering = request({ port, method: 'POST', path: '/users/7', headers: offer })
    const [plain] = (await once(offering.end('body'), 'response')) as [IncomingMessage]
    t.match(await text(plain), /^[0-3] \/users\/7 body$/)
    t.equal(state.told.filter((one) => one.startsWith('POST /slots/acquire')).length, 4)
    // Start a second agent for the same service, so that slots move together with their state.
    const { endpoint: seed } = terminal.events('ready')[0] as { endpoint: string }
    const late = run(['agent', '--id', 'b', '--seed', seed, '--config', path], other)
    await until(() => state.told.includes('POST /slots/acquire kept'))
    // Some of these requests are for keys that the other member owns.
    for (let i = 0; i < 12; i++) t.match(await ask(`/users/${i}`), /^200 [0-3] \/users/)
    other.interrupt()
    t.equal(await late, 0)
    t.match(other.lines.join('\n'), / b accepts requests for the service at 127/)
    state.isWell = false
    await until(async () => (await ask('/users/7')).startsWith('503'))
    t.match(await ask('/nokey'), /^503 the service is unhealthy/)
    state.isWell = true
    await until(async () => (await ask('/users/7')).startsWith('200'))
    // This WebSocket has no routing key, so it belongs to no slot.
    const last = new WebSocket(`ws://${endpoint}/chat`)
    const closed = new Promise<number>((resolve) => {
      last.addEventListener('close', ({ code }) => resolve(code))
    })
    await new Promise((resolve) => last.addEventListener('open', resolve))
    // The agent must shut down even if a client never closes its connection and a response never
    // arrives.
    const stubborn = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
    stubborn.on('error', () => {})
    const key = 'sec-websocket-version: 13\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA=='
    const head = `GET /chat HTTP/1.1\r\nhost: x\r\nconnection: upgrade\r\nupgrade: websocket\r\n${key}`
    stubborn.write(`${head}\r\n\r\n`)
    t.match(String((await once(stubborn, 'data'))[0]), /^HTTP\/1.1 101/)
    const never = ask('/never').catch(() => 'cut off')
    await until(() => state.isHanging)
    terminal.interrupt()
    t.equal(await closed, 1012)
    t.equal(await never, 'cut off')
    t.equal(await ended, 0)
    stubborn.destroy()
    t.match(terminal.errors.join(), /\/bin\/false failed on event "ready": 1/)
    t.match(terminal.errors.join(), /the service is unhealthy; moving its slots to other members/)
  },
)

t.test('a configuration error is reported with its line and column', async (t) => {
  const folder = mkdtempSync(pathTo(tmpdir(), 'gyre-config-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  const path = pathTo(folder, 'gyre.yaml')
  const taken = 'service: { url: http://127.0.0.1:1, listen: 127.0.0.1:0, key: header x'
  for (const [config, message] of [
    ['id: [a', /gyre.yaml:1:/],
    ['idd: a', /gyre.yaml:1:1: unknown key "idd"; expected one of id, bind/],
    ['id: { a: 1 }', /gyre.yaml:1:5: id: expected a single value/],
    ['id: true', /id: expected a string, got true/],
    [
      'ring: jobs:3',
      /gyre.yaml:1:7: ring: expected the number of slots to be a power of two, such as 2 or 4, got "3"/,
    ],
    ['bind: here', /gyre.yaml:1:7: bind: expected ip:port, .*"here" \[BAD_ENDPOINT\]/],
    ['service: { key: a }', /gyre.yaml:1:10: service: the required key "url" is missing/],
    [
      'service: { url: x }',
      /gyre.yaml:1:17: url: expected http:\/\/HOST:PORT or unix:\/PATH, got "x"/,
    ],
    ['service:\n  url: http://a:1', /gyre.yaml:2:3: service: the required key "key" is missing/],
    [`${taken}, slots: 3 }`, /slots: expected a power of two, such as 2 or 4, got 3/],
    [`${taken}, idempotent: [put] }`, /expected an HTTP method, such as PUT, got "put"/],
    [`${taken}, health: well }`, /health: expected a path that starts with \//],
    [`${taken}, health: { timeout: 2s } }`, /health: expected a path/],
    [
      `${taken}, health: { path: /, failures: 0 } }`,
      /failures: expected an integer from 1 to 1000/,
    ],
    [taken.replace('header x', 'fingerprint }'), /key: expected session, header NAME, cookie NAME/],
    [taken.replace('header x', 'path 0 }'), /key: expected session, header NAME/],
  ] as const) {
    writeFileSync(path, config)
    const terminal = new FakeTerminal()
    t.equal(await run(['agent', '--config', path], terminal), 64, config)
    t.match(terminal.errors, [message])
  }
  writeFileSync(path, 'ring: jobs')
  const typed = new FakeTerminal()
  t.equal(await run(['agent', '--config', path, '--ring', 'jobs:3'], typed), 64)
  t.match(typed.errors, [/^gyre: --ring: expected/], 'an error in a flag has no file position')
  const terminal = new FakeTerminal()
  t.equal(await run(['agent', '--config', pathTo(folder, 'none')], terminal), 64)
  t.match(terminal.errors, [/cannot read .*none: ENOENT/])
  const { port } = await service(t)
  const more = 'address: 10.0.0.1:80, ring: web'
  const busy = taken.replace('127.0.0.1:0', `127.0.0.1:${port}`)
  writeFileSync(path, `ring: [jobs:16, mails:16]\n${busy}, ${more} }`)
  t.equal(await run(['agent', '--config', path], terminal), 1)
  // Without a health check, the service is assumed to be healthy.
  writeFileSync(path, `${taken} }`)
  const plain = new FakeTerminal()
  const ended = run(['agent', '--json', '--config', path], plain)
  await until(() => plain.events('serving').length > 0 && plain.events('ready').length > 0)
  plain.interrupt()
  t.equal(await ended, 0)
  t.match(terminal.errors[1], /cannot listen on 127.0.0.1:.*EADDRINUSE/)
})

t.test('an unreachable service is unhealthy, and its clients get an error response', async (t) => {
  const gone = new LocalServiceHttpClient('http://127.0.0.1:1')
  t.same(await gone.health('/', 1_000), { is: 'unhealthy' })
  await t.rejects(gone.callSlotHook('/slots', { slot: 1, token: '2' }))
  // Slot hooks are not retried for a service that is known to be unhealthy and does not respond.
  gone.isHealthy = false
  t.equal((await gone.callSlotHook('/slots', { slot: 1, token: '2' })).length, 0)
  t.equal((await gone.callSlotHook('/slots', { slot: 1, token: '2' })).length, 0)
  const { port } = await service(t)
  const here = new LocalServiceHttpClient(`http://127.0.0.1:${port}`)
  await t.rejects(here.callSlotHook('/missing', { slot: 1, token: '2' }), {
    message: /\/missing with status 404/,
  })
  t.equal((await here.callSlotHook(undefined, { slot: 1, token: '2' })).length, 0)
  const front = createHttp((...exchange) => void gone.answer(...exchange, undefined))
  front.on('upgrade', (...connection) => gone.upgrade(...connection, undefined))
  front.listen(0, '127.0.0.1')
  await once(front, 'listening')
  t.teardown(() => front.close())
  const to = { port: (front.address() as AddressInfo).port }
  t.equal((await fetch(`http://127.0.0.1:${to.port}/`)).status, 503)
  await t.rejects(once(request({ ...to, headers: UPGRADE }).end(), 'response'))
  // If the service was healthy before this request, the agent responds with 502 instead of 503.
  gone.isHealthy = true
  t.equal((await fetch(`http://127.0.0.1:${to.port}/`)).status, 502)
  here.close()
  gone.close()
})

t.test(
  'a request whose client has disconnected finishes, so that it cannot block a handoff',
  async (t) => {
    const { port } = await service(t)
    const here = new LocalServiceHttpClient(`http://127.0.0.1:${port}`)
    t.teardown(() => here.close())
    const ended = new Promise<string>((resolve) => {
      const front = createHttp(async (request, response) => {
        await once(response, 'close')
        await here.answer(request, response, undefined)
        resolve('ended')
      })
      front.listen(0, '127.0.0.1', () => {
        const client = connect((front.address() as AddressInfo).port, '127.0.0.1')
        client.write('GET /parts HTTP/1.1\r\nhost: x\r\n\r\n', () =>
          setTimeout(() => client.destroy(), 20),
        )
      })
      t.teardown(() => front.close())
    })
    t.equal(await ended, 'ended')
  },
)

t.test('the event script runs once per event, with a bounded queue and a timeout', async (t) => {
  const failures: string[] = []
  const failed = (why: string): void => void failures.push(why)
  const script = new EventScriptRunner('/nowhere', failed)
  for (let i = 0; i < 150; i++) script.enqueue({ event: `e${i}` })
  await until(() => failures.length === 102)
  t.match(failures.at(-1), /e149/, 'the queue retains the latest events')
  t.equal(failures[1], 'event script /nowhere is too slow; 49 events were dropped')
  await script.end()
  t.match(failures[0], /\/nowhere failed on event "e0": spawn \/nowhere ENOENT/)
  const folder = mkdtempSync(pathTo(tmpdir(), 'gyre-script-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  writeFileSync(pathTo(folder, 'ends'), '#!/bin/sh\nkill -9 $$\n', { mode: 0o755 })
  const killed = new EventScriptRunner(pathTo(folder, 'ends'), failed)
  killed.enqueue({ event: 'last' })
  await killed.end()
  t.match(failures.at(-1), /ends failed on event "last": killed/)
  const file = openSync(pathTo(folder, 'ends'), 'a')
  killed.enqueue({ event: 'busy' })
  await killed.end()
  closeSync(file)
  t.match(failures.at(-1), /ends failed on event "busy": spawn ETXTBSY/)
  writeFileSync(pathTo(folder, 'hangs'), '#!/bin/sh\nexec sleep 20\n', { mode: 0o755 })
  const hangs = new EventScriptRunner(pathTo(folder, 'hangs'), failed, 100)
  hangs.enqueue({ event: 'slow' })
  await hangs.end()
  t.match(failures.at(-1), /hangs failed on event "slow": killed/)
})

t.test('a slot hook succeeds when the service temporarily accepts no connections', async (t) => {
  // The service's accept queue holds two connections, and the service blocks for two seconds before
  // it accepts any.
  const program = `
    const server = require('node:http').createServer((_, response) => response.end('packed'))
    server.listen({ port: 0, host: '127.0.0.1', backlog: 1 }, () => {
      require('node:fs').writeSync(1, String(server.address().port))
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_000)
    })`
  const child = spawn(process.execPath, ['-e', program], { stdio: ['ignore', 'pipe', 'inherit'] })
  t.teardown(() => child.kill('SIGKILL'))
  const [port] = await once(child.stdout, 'data')
  const others = Array.from({ length: 4 }, () => connect(Number(port), '127.0.0.1'))
  t.teardown(() => others.map((one) => one.destroy()))
  await until(() => others.filter(({ connecting }) => !connecting).length >= 2)
  const server = new LocalServiceHttpClient(`http://127.0.0.1:${port}`)
  t.teardown(() => server.close())
  t.same(await server.callSlotHook('/release', { slot: 1, token: '1' }), Buffer.from('packed'))
})

t.test('routing keys are extracted from headers, cookies, query strings and paths', async (t) => {
  const request = {
    headers: { 'x-user': 'a', cookie: 'theme=dark; session=b' },
    url: '/shop/c?user=d%20e&x=1?y',
  } as unknown as IncomingMessage
  for (const [text, key] of [
    ['header X-User', 'a'],
    ['header x-other', undefined],
    ['cookie session', 'b'],
    ['cookie other', undefined],
    ['path 2', 'c'],
    ['path 9', undefined],
    ['query user', 'd e'],
    ['query x', '1?y'],
    ['query other', undefined],
  ] as const) {
    t.equal(keySource(text)?.(request), key, text)
  }
  const bare = { headers: {} } as IncomingMessage
  for (const text of ['cookie a', 'query a', 'path 1']) t.equal(keySource(text)?.(bare), undefined)
})

t.test('a sidecar warns if it listens on IPv4 but is advertised at an IPv6 address', async (t) => {
  const { port } = await service(t)
  const lines = ['advertise: "[::1]:0"', 'service:', `  url: http://127.0.0.1:${port}`]
  const config = [...lines, '  listen: 0.0.0.0:0', '  key: path 2'].join('\n')
  const path = pathTo(t.testdir({ 'gyre.yaml': config }), 'gyre.yaml')
  const terminal = new FakeTerminal()
  const ended = run(['agent', '--config', path, '--json'], terminal)
  await until(() => terminal.events('serving').length > 0)
  t.match(
    terminal.errors.join('\n'),
    /to \[::1\]:\d+, because .* only on IPv4; set listen to "\[::\]:0"/,
  )
  terminal.interrupt()
  t.equal(await ended, 0)
})

t.test('one agent serves several local instances, and checks the health of each', async (t) => {
  const copies = [await service(t), await service(t), await service(t)]
  const folder = mkdtempSync(pathTo(tmpdir(), 'gyre-agent-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  const path = pathTo(folder, 'gyre.yaml')
  const urls = copies.map(({ port }) => `http://127.0.0.1:${port}`)
  const lines = ['id: web', 'service:', `  url: [${urls.join(', ')}]`]
  const more = [
    '  listen: 127.0.0.1:0',
    '  key: path 2',
    '  health: /healthz',
    '  acquire: /slots/acquire',
  ]
  const token = pathTo(folder, 'token')
  writeFileSync(token, 'a-token-of-some-length', { mode: 0o600 })
  const keys = [randomBytes(32).toString('base64')]
  writeFileSync(pathTo(folder, 'keys'), keys[0], { mode: 0o600 })
  const files = ['snapshot: $/known', 'key-file: $/keys', 'keyring: $/ring', 'token-file: $/token']
  const page = ['observe: 127.0.0.1:0', ...files.map((line) => line.replace('$', folder))]
  // Bind to all interfaces and advertise a specific address, as in a container.
  const port = await freePort()
  const wide = [`bind: 0.0.0.0:${port}`, `advertise: 127.0.0.1:${port}`]
  writeFileSync(path, [...page, ...wide, ...lines, ...more, '  slots: 64'].join('\n'))
  const terminal = new FakeTerminal()
  const ended = run(['agent', '--config', path, '--json'], terminal)
  await until(() => terminal.lines.length > 0)
  const [{ endpoint }] = terminal.events('serving')
  const owned = (): number[] => copies.map(({ state }) => state.told.length)
  await until(() => owned().every((count) => count > 5))
  const ownsAll = (): boolean => owned().reduce((sum, one) => sum + one) >= 64
  await t.resolves(until(ownsAll), 'the instances own all slots between them')
  copies[1].state.isWell = false
  const before = owned()
  await until(() => owned()[0] > before[0] && owned()[2] > before[2])
  const { status } = await fetch(`http://${String(endpoint)}/x/ann`)
  t.equal(status, 200)

  const [{ url }] = terminal.events('observed')
  const act = async (...words: string[]): Promise<string[]> => {
    const operator = new FakeTerminal()
    await run([...words, '--at', String(url), '--token-file', token], operator)
    return [...operator.lines, ...operator.errors]
  }
  const weights = async (): Promise<string> => {
    const members = JSON.parse((await act('rtt', '--json'))[0]) as { id: string; weight: number }[]
    return members.map(({ id, weight }) => `${id} ${weight}`).join()
  }
  t.match(await act('traits', '--meta', 'x'), [/meta cannot be changed/])
  t.match(await act('traits', '--zone', 'east'), ['done'])
  t.match(await act('weight', 'much'), [/weight: expected a number/])
  // The slots above may have moved because of the initial rebalancing, before the health check failed.
  await until(async () => (await weights()).includes('web-2 0'))
  await act('weight', '2')
  t.equal(await weights(), 'web 2,web-2 0,web-3 2', 'the unhealthy instance has the weight 0')
  copies[1].state.isWell = true
  await until(async () => (await weights()) === 'web 2,web-2 2,web-3 2')
  terminal.interrupt()
  t.equal(await ended, 0)

  const again = new FakeTerminal()
  const lost = run(['agent', '--config', path, '--json'], again)
  await until(() => again.lines.length > 0 && again.events('ready').length > 0)
  // Wait before reusing the member id. If two processes start with the same id in the same second,
  // either of them may win the conflict.
  await sleep(2_000)
  await join(t, { id: 'web-3', seeds: [`127.0.0.1:${port}`], keys })
  t.equal(await lost, 1, 'the agent exits with 1, so that its supervisor restarts it')
})

t.test('the drain of an agent waits for the slots of all its instances', async (t) => {
  const [quick, slow, heir] = [await service(t), await service(t), await service(t)]
  const folder = t.testdir()
  const token = pathTo(folder, 'token')
  writeFileSync(token, 'a-token-of-some-length', { mode: 0o600 })
  const start = async (id: string, copies: { port: number }[], ...flags: string[]) => {
    const url = copies.map(({ port }) => `http://127.0.0.1:${port}`)
    const hooks = { acquire: '/slots/acquire', release: '/slots/release' }
    const settings = { url, listen: '127.0.0.1:0', key: 'path 2', slots: 16, ...hooks }
    const [path, terminal] = [pathTo(folder, `${id}.yaml`), new FakeTerminal()]
    writeFileSync(path, JSON.stringify({ id, bind: '127.0.0.1:0', service: settings }))
    const ended = run(['agent', '--config', path, '--json', ...flags], terminal)
    t.teardown(() => (terminal.interrupt(), ended))
    await until(() => terminal.events('ready').length > 0)
    return terminal
  }
  const agent = await start('web', [quick, slow], '--observe', '127.0.0.1:0', '--token-file', token)
  const [[{ url }], [{ endpoint }]] = [agent.events('observed'), agent.events('ready')]
  const drain = (...flags: string[]): Promise<number> =>
    run(['drain', ...flags, '--member', String(url), '--token-file', token], new FakeTerminal())
  const isSharedBy = async (count: number): Promise<boolean> => {
    const { rings } = await (await fetch(`${url}status`)).json()
    return rings[0].shares.filter(({ owned }) => owned > 0).length === count
  }
  await until(() => isSharedBy(2))
  t.equal(await drain(), 64, 'the instances cannot take the slots of each other')

  await start('heir', [heir], '--seed', String(endpoint))
  await until(() => isSharedBy(3))
  slow.state.holdsHooks = true
  t.equal(await drain('--timeout', '2'), 1)
  slow.state.holdsHooks = false
  t.equal(await drain(), 0)
  t.ok(await isSharedBy(1))
})
