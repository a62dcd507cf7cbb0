import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join as pathTo } from 'node:path'
import t, { type Test } from 'tap'
import { type ObserveOptions, observe } from '../../lib/observe/index.js'
import { isLocal } from '../../lib/observe/reader-access.js'
import { join } from '../support/real-cluster.js'

// A proxy's header stands in for another host. test/cli/admin/remote-status.real.test.ts uses a
// network address.

const TOKEN = 'a token of sixteen characters'
const REMOTE = { 'x-forwarded-for': '192.0.2.1' }
const WITH_TOKEN = { ...REMOTE, authorization: `Bearer ${TOKEN}` }
const STATUS_ROUTES = [
  ...'status members cluster entities agreement explain changes pages state events'.split(' '),
  'rings/jobs',
  'rings/jobs/plan',
  'rings/jobs/owner?key=x',
]

function tokenFileOf(t: Test): string {
  const file = pathTo(t.testdir(), 'token')
  writeFileSync(file, TOKEN, { mode: 0o600 })
  return file
}

/** Starts an admin server, and returns a function that sends it a request. */
async function start(t: Test, options: ObserveOptions, isMounted = false) {
  const member = await join(t, { id: 'a' })
  await member.ring('jobs', { slots: 2 }).settled()
  const observer = observe(member, options)
  const server = createServer(observer.listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => (server.close().closeAllConnections(), observer.close()))
  const { port } = server.address() as AddressInfo
  const url = isMounted ? `http://127.0.0.1:${port}/` : await observer.listen()
  return async (path: string, headers: Record<string, string> = {}) => {
    const response = await fetch(new URL(path, url), { headers })
    const isStream = response.headers.get('content-type')?.includes('event-stream')
    const text = isStream ? await response.body?.cancel() : await response.text()
    return { status: response.status, text }
  }
}

for (const isMounted of [false, true]) {
  const server = isMounted ? 'a mounted listener' : 'the admin port'

  t.test(`${server} shows the status only to this host, or with the token`, async (t) => {
    const get = await start(t, { tokenFile: tokenFileOf(t) }, isMounted)
    const wrong = { ...REMOTE, authorization: 'Bearer wrong' }
    for (const path of STATUS_ROUTES) {
      const responses = [REMOTE, wrong, WITH_TOKEN, {}].map((headers) => get(path, headers))
      const statuses = (await Promise.all(responses)).map(({ status }) => status)
      t.same(statuses, [401, 401, 200, 200], path)
    }
    t.equal((await get('a-route-of-the-future', REMOTE)).status, 401)
    for (const path of ['', 'healthz', 'readyz', 'metrics'])
      t.equal((await get(path, REMOTE)).status, 200, `/${path}`)
  })

  t.test(`${server} hides the reason of a failed probe from strangers`, async (t) => {
    const ready = () => Promise.reject(new Error('wrong password for "shop"'))
    const get = await start(t, { tokenFile: tokenFileOf(t), ready }, isMounted)
    const [hidden, shown] = ['not ok\n', 'wrong password for "shop"\n']
    t.same(await get('readyz', REMOTE), { status: 500, text: hidden })
    t.same(await get('readyz', WITH_TOKEN), { status: 500, text: shown })
    t.same(await get('readyz'), { status: 500, text: isMounted ? hidden : shown })
  })
}

t.test('an error of a readiness check does not reach a stranger', async (t) => {
  const member = await join(t)
  member.on('fault', () => {})
  member.addReadinessCheck(() => {
    throw new Error('wrong password')
  })
  const observer = observe(member)
  t.teardown(() => observer.close())
  const response = await fetch(new URL('readyz', await observer.listen()), { headers: REMOTE })
  t.same([response.status, await response.text()], [503, 'not ok\n'])
})

t.test('a member without a token names the remedies', async (t) => {
  const get = await start(t, {})
  t.match(await get('status', WITH_TOKEN), { status: 403, text: /tokenFile.*publicStatus/ })
})

t.test('a public status needs no token, whereas entities still do', async (t) => {
  const get = await start(t, { publicStatus: true, tokenFile: tokenFileOf(t), ready: () => false })
  for (const path of STATUS_ROUTES) t.equal((await get(path, REMOTE)).status, 200, path)
  t.same(await get('readyz', REMOTE), { status: 503, text: 'the service is not ready\n' })
  t.equal((await get('entities/keys?type=carts', REMOTE)).status, 401)
  await t.rejects(start(t, { publicStatus: 'false' as never }), /publicStatus: expected a boolean/)
})

t.test('a request is local only if both ends are on loopback, without a proxy', async (t) => {
  for (const [localAddress, remoteAddress, headers, expected] of [
    ['127.0.0.1', '127.0.0.1', {}, true],
    ['::1', '::1', {}, true],
    ['::ffff:127.0.0.1', '::ffff:127.0.0.1', {}, true],
    ['10.0.0.5', '10.0.0.5', {}, false],
    ['10.0.0.5', '127.0.0.6', {}, false],
    ['127.0.0.1', '10.0.0.6', {}, false],
    ['::1:2', '::1:2', {}, false],
    [undefined, undefined, {}, false],
    ['127.0.0.1', '127.0.0.1', { forwarded: 'for=192.0.2.1' }, false],
    ['127.0.0.1', '127.0.0.1', { via: '1.1 proxy' }, false],
    ['127.0.0.1', '127.0.0.1', { 'x-real-ip': '192.0.2.1' }, false],
  ] as const) {
    const request = { socket: { localAddress, remoteAddress }, headers }
    t.equal(isLocal(request as never), expected, JSON.stringify(request))
  }
})
