import { once } from 'node:events'
import { chmodSync, readFileSync } from 'node:fs'
import { createServer, type IncomingMessage, request } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import { join as pathTo } from 'node:path'
import { Registry } from 'prom-client'
import t, { type Test } from 'tap'
import type { ClusterEventStream } from '../../lib/observe/cluster-event-stream.js'
import {
  exportMetrics,
  observe,
  type AdminServer,
  type ObserveOptions,
} from '../../lib/observe/index.js'
import { readStatus } from '../../lib/cluster/diagnostics/status.js'
import type { Cluster } from '../../lib/index.js'
import { under } from '../adapters/http/frameworks.js'
import { cluster, join } from '../support/real-cluster.js'
import { onWindows, several } from '../support/systems.js'
import { until } from '../support/until.js'

// These tests cover the admin server, through which a member exposes the cluster over HTTP.

const TOKEN = 'a-token-of-some-length'

interface Answer {
  readonly status: number
  readonly text: string
  readonly headers: Headers
}

async function observed(
  t: Test,
  one: Cluster,
  options?: ObserveOptions,
): Promise<AdminServer & { get(path: string, init?: RequestInit): Promise<Answer>; url: string }> {
  const observer = observe(one, options)
  t.teardown(() => observer.close())
  const url = await observer.listen()
  const get = async (path: string, init?: RequestInit): Promise<Answer> => {
    const answer = await fetch(new URL(path, url), init)
    return { status: answer.status, text: await answer.text(), headers: answer.headers }
  }
  return Object.assign(observer, { get, url })
}

/**
 * Asserts that a value has the types and the required fields of a JSON schema, and no undocumented
 * fields.
 */
function follows(t: Test, value: any, schema: any, at: string): void {
  if (schema.const !== undefined) t.equal(value, schema.const, at)
  else if (schema.enum) t.ok(schema.enum.includes(value), at)
  else if (schema.type === 'array') {
    value.forEach((one: unknown, i: number) => follows(t, one, schema.items, `${at}/${i}`))
  } else if (schema.type === 'object') {
    for (const name of schema.required ?? []) t.ok(name in value, `${at}/${name}`)
    for (const [name, field] of Object.entries<any>(value)) {
      const of = schema.properties?.[name] ?? schema.additionalProperties
      t.ok(of, `${at}/${name} is described`)
      follows(t, field, of, `${at}/${name}`)
    }
  } else t.equal(typeof value, schema.type, at)
}

t.test('the read-only routes describe the cluster, and /status matches its schema', async (t) => {
  const all = await cluster(t, 3, { keys: undefined })
  const rings = all.map((one) => one.ring('jobs', { slots: 64 }))
  await Promise.all(rings.map((ring) => ring.settled()))
  await until(() => all[0].explain('m1').events.some(({ rttMs }) => rttMs !== undefined))
  const { get } = await observed(t, all[0])
  const schema = JSON.parse(readFileSync('docs/status.schema.json', 'utf8'))
  const status = JSON.parse((await get('status')).text)
  follows(t, status, schema, '')
  t.match(status, {
    id: 'm0',
    phase: 'active',
    rings: [{ name: 'jobs', settled: true, unowned: 0 }],
  })
  const told = JSON.parse((await get('cluster')).text)
  t.same(told.map(({ member }: { member: string }) => member).toSorted(), ['m0', 'm1', 'm2'])
  t.equal(new Set(told.map((one: any) => one.status.rings[0].viewHash)).size, 1)
  const states = { m0: 'alive', m1: 'alive', m2: 'alive' }
  const agreed = { views: [{ observers: ['m0', 'm1', 'm2'], states }], silent: [] }
  t.same(JSON.parse((await get('agreement')).text), agreed)
  t.equal(JSON.parse((await get('members')).text).length, 3)
  const ring = JSON.parse((await get('rings/jobs')).text)
  t.equal(ring.owners.length, 64)
  t.same(ring.ids, ['m0', 'm1', 'm2'])
  const owner = JSON.parse((await get('rings/jobs/owner?key=a')).text)
  t.match(owner, { owner: rings[1].owner('a')?.member.id, confidence: 'settled', term: /^\d{19}$/ })
  const plan = JSON.parse((await get('rings/jobs/plan?remove=m1&weight=m2:2&add=x')).text)
  t.same(Object.keys(plan.loads).toSorted(), ['m0', 'm2', 'x'])
  t.match(JSON.parse((await get('explain/m1')).text), { id: 'm1', state: 'alive' })
  t.match(JSON.parse((await get('explain')).text), { id: 'm0' })
  for (const [path, expected] of [
    ['nothing', 404],
    ['rings/none', 404],
    ['rings/jobs/owner', 404],
    ['rings/jobs/plan?remove=none', 400],
    ['rings/%zz', 400],
  ] as const) {
    t.equal((await get(path)).status, expected, path)
  }
  const put = await get('status', { method: 'PUT' })
  t.same([put.status, put.headers.get('allow')], [405, 'GET, HEAD, POST'])
  for (const page of ['metrics', 'events']) {
    const head = await get(page, { method: 'HEAD' })
    t.same([head.status, head.text], [200, ''], page)
  }
  // A member that has closed is either listed with an error or omitted.
  await all[2].close()
  const missing = JSON.parse((await get('cluster')).text)
  t.ok(missing.some(({ member, error }: any) => member === 'm2' && error) || missing.length === 2)
})

t.test(
  'health, readiness and metrics are served, and only probes skip the Host check',
  async (t) => {
    const one = await join(t, { id: 'a' })
    const service = { isReady: false }
    const { get, url } = await observed(t, one, { ready: () => service.isReady })
    await one.ring('jobs', { slots: 16 }).settled()
    t.match(await get('healthz'), { status: 200, text: 'ok\n' })
    t.match(await get('readyz'), { status: 503, text: /the service is not ready/ })
    service.isReady = true
    t.match(await get('readyz'), { status: 200 })
    const metrics = await get('metrics')
    t.match(metrics.headers.get('content-type'), /^text\/plain; version=0\.0\.4/)
    t.match(metrics.text, /gyre_members\{cluster="gyre",state="alive"\} 1\n/)
    t.match(metrics.text, /gyre_ring_slots\{cluster="gyre",ring="jobs"\} 16\n/)
    t.match(
      metrics.text,
      /gyre_ring_slots_acquired_total\{cluster="gyre",ring="jobs",reason="join"\} 16\n/,
    )
    t.match(metrics.text, /gyre_round_trip_seconds_bucket\{cluster="gyre",le="\+Inf"\} \d+\n/)
    const series = async (): Promise<string[]> => {
      const { text } = await get('metrics')
      // These series appear only after a matching event or problem, such as a stall of this process.
      const occasional = /reason=|^gyre_trouble\{/
      return text.match(/^gyre\S+/gm)!.filter((name) => !occasional.test(name))
    }
    const alone = await series()
    for (const id of ['b', 'c']) await join(t, { id, seeds: [one.self.endpoint] })
    await until(() => one.members.length === 3)
    t.same(await series(), alone, 'the number of series does not grow with the number of members')
    // The metrics can also be exported through the application's own registry.
    const registry = exportMetrics(one, new Registry())
    // The counters are stored in the member, so resetting the registry does not affect them.
    registry.resetMetrics()
    t.match(await registry.metrics(), /gyre_datagrams_sent_total\{cluster="gyre"\} \d+/)
    const ask = (path: string, host: string): Promise<number> => {
      return new Promise((resolve) => {
        request(new URL(path, url), { headers: { host } }, (answer) => {
          answer.resume()
          resolve(answer.statusCode as number)
        }).end()
      })
    }
    t.equal(
      await ask('status', 'evil.example'),
      421,
      'a request with a foreign Host header is rejected',
    )
    t.equal(await ask('metrics', 'gyre.prod.svc'), 421)
    t.equal(await ask('readyz', 'gyre.prod.svc'), 200)
    t.equal(await ask('status', 'LOCALHOST.:80'), 200)
    t.equal(await ask('status', '[::1]:80'), 200)
  },
)

t.test(
  'the status covers a ring in which the member owns nothing, and a ring that is rebalancing',
  async (t) => {
    const [one, other] = await cluster(t, 2)
    const { get } = await observed(t, one)
    t.match(await get('readyz'), { status: 200 })
    one.ring('others', { slots: 16, role: 'worker' })
    t.match(await get('metrics'), { text: /gyre_ring_slots\{cluster="gyre",ring="others"\} 0\n/ })
    t.match(await get('rings/others/owner?key=a'), { status: 503 })
    const ring = one.ring('jobs', { slots: 16 })
    await ring.settled()
    other.ring('jobs', { slots: 16 })
    await until(() => ring.status.shares.some(({ owned, due }) => owned === 0 && due > 0))
    await ring.settled()
    one.setTraits({ weight: 0 })
    await until(() => ring.status.shares.some(({ owned, due }) => owned > 0 && due === 0))
    const leaving = one.leave()
    t.equal(one.status().phase, 'leaving')
    await leaving
  },
)

t.test('readStatus() rejects data that is not a valid status', async (t) => {
  const one = await join(t, { id: 'a' })
  const good = one.status()
  t.equal(readStatus(Buffer.from(JSON.stringify(good)), 'a').id, 'a')
  const old = { ...good, faults: undefined, reached: undefined }
  t.same(
    readStatus(Buffer.from(JSON.stringify(old)), 'a').faults,
    [],
    'a status without faults is accepted',
  )
  const odd = [
    {},
    null,
    [],
    { ...good, version: 2 },
    { ...good, members: [{}] },
    { ...good, rings: 5 },
  ]
  const texts = ['x', ...odd.map((value) => JSON.stringify(value)), ' '.repeat(5_000_000)]
  for (const text of texts) {
    t.throws(() => readStatus(Buffer.from(text), 'm1'), { code: 'CALL_LOST', message: /^m1 sent/ })
  }
})

t.test('/events streams member and ring events', async (t) => {
  const one = await join(t, { id: 'a' })
  const { url } = await observed(t, one)
  const stop = new AbortController()
  const first = await fetch(new URL('events', url), { signal: stop.signal })
  const heard: string[] = []
  void (async () => {
    for await (const part of first.body as AsyncIterable<Uint8Array>) {
      heard.push(Buffer.from(part).toString())
    }
  })().catch(() => {})
  const b = await join(t, { id: 'b', seeds: [one.self.endpoint] })
  one.ring('jobs', { slots: 16 })
  await until(() => /event: member\ndata: .*"member":"b","state":"alive"/.test(heard.join('')))
  await until(() => /event: ring\ndata: .*"slots":16,"reason":"join"/.test(heard.join('')))
  b.ring('jobs', { slots: 16 })
  await until(() => /"what":"released","slots":\d+,"reason":"moved"/.test(heard.join('')))
  stop.abort()
  await one.close()
})

t.test('a client with too many event streams evicts only its own streams', several, async (t) => {
  const observer = await observed(t, await join(t, { id: 'a' }))
  const { port } = new URL(observer.url)
  const open = async (localAddress: string): Promise<IncomingMessage> => {
    const asked = request({ port, host: '127.0.0.1', path: '/events', localAddress }).end()
    t.teardown(() => asked.destroy())
    const [answer] = (await once(asked, 'response')) as [IncomingMessage]
    t.equal(answer.statusCode, 200)
    return answer.resume()
  }
  const single = await open('127.0.0.2')
  const many: IncomingMessage[] = []
  for (let i = 0; i < 65; i++) many.push(await open('127.0.0.1'))
  await until(() => many[1].complete)
  t.same(
    [single, many[0], many[2]].map(({ complete }) => complete),
    [false, true, false],
  )
  await observer.close()
  t.equal(
    Reflect.get(observer, 'events').serve(),
    false,
    'no stream is accepted after the server has closed',
  )
})

t.test('/events reports that the member is alone and that it has been superseded', async (t) => {
  const [seed, one] = await cluster(t, 2, { profile: 'local' })
  const { url } = await observed(t, one)
  const heard: string[] = []
  const reader = await fetch(new URL('events', url))
  void (async () => {
    for await (const part of reader.body as AsyncIterable<Uint8Array>) {
      heard.push(Buffer.from(part).toString())
    }
  })().catch(() => {})
  await seed.close()
  await until(() => heard.join('').includes('event: alone\n'))
  const rival = await join(t, { id: 'm1', seeds: [one.self.endpoint] })
  await until(() => heard.join('').includes('event: superseded\n'))
  t.match(heard.join(''), `"by":"${rival.self.endpoint}"`)
})

t.test('an event stream is disconnected if its client stops reading', async (t) => {
  const one = await join(t, { id: 'a' })
  const observer = await observed(t, one)
  const slow = connect(Number(new URL(observer.url).port), '127.0.0.1')
  t.teardown(() => slow.destroy())
  slow.write('GET /events HTTP/1.1\r\nhost: localhost\r\n\r\n')
  slow.once('data', () => slow.pause())
  const { events } = observer as unknown as { events: ClusterEventStream }
  const readers = Reflect.get(events, 'readers') as Set<unknown>
  await until(() => readers.size === 1)
  await until(() => {
    Reflect.get(events, 'write').call(events, `: ${'x'.repeat(1_000_000)}\n\n`)
    return readers.size === 0
  })
  t.equal((await observer.get('healthz')).status, 200)
})

t.test('a flood of large requests is shed and does not stall the member', async (t) => {
  const all = await cluster(t, 2, { profile: 'local' })
  const rings = all.map((one) => one.ring('large', { slots: 16_384 }))
  await Promise.all(rings.map((ring) => ring.settled()))
  const { get } = await observed(t, all[0])
  const faulty: string[] = []
  all[1].on('member', ({ id, state }) => void (state === 'faulty' && faulty.push(id)))
  const answers = await Promise.all(Array.from({ length: 200 }, () => get('rings/large')))
  const counts = new Set(answers.map(({ status }) => status))
  t.same([...counts].toSorted(), [200, 503])
  t.equal((await get(`rings/large/plan?${'add=x&'.repeat(17)}`)).status, 400)
  const headers = { 'sec-fetch-site': 'cross-site' }
  t.equal((await get('rings/large', { headers })).status, 403)
  t.same(faulty, [])
})

t.test('closing the admin server ends event streams and removes its listeners', async (t) => {
  const one = await join(t, { id: 'a' })
  const before = one.listenerCount('member')
  const observer = observe(one)
  const server = createServer(observer.listener).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await new Promise((resolve) => server.once('listening', resolve))
  const { port } = server.address() as AddressInfo
  const reader = await fetch(`http://127.0.0.1:${port}/events`)
  await observer.close()
  t.match(await reader.text(), /^: open/)
  t.equal((await fetch(`http://127.0.0.1:${port}/events`)).status, 503)
  t.equal(one.listenerCount('member'), before)
  await one.leave()
})

t.test('actions require the admin token', async (t) => {
  const dir = t.testdir({ token: `${TOKEN}\n`, short: 'abc' })
  const [one, other] = await cluster(t, 2)
  for (const [tokenFile, message] of [
    ['short', /is world-readable; run: chmod 600/],
    ['none', /cannot read .*none: ENOENT/],
  ] as const) {
    chmodSync(pathTo(dir, 'short'), 0o644)
    t.throws(() => observe(one, { tokenFile: pathTo(dir, tokenFile) }), { message })
  }
  await onWindows(() => {
    const tokenFile = pathTo(dir, 'token')
    chmodSync(tokenFile, 0o666)
    t.ok(observe(one, { tokenFile }), 'file modes are not checked on Windows')
  })
  chmodSync(pathTo(dir, 'short'), 0o600)
  t.throws(() => observe(one, { tokenFile: pathTo(dir, 'short') }), { message: /16 characters/ })
  chmodSync(pathTo(dir, 'token'), 0o600)
  const { get, listener } = await observed(t, one, { tokenFile: pathTo(dir, 'token') })
  const act = (name: string, token = TOKEN): Promise<Answer> => {
    return get(`actions/${name}`, { method: 'POST', headers: { authorization: `Bearer ${token}` } })
  }
  t.match(await act('drain', 'wrong'), { status: 401 })
  t.match(await get('actions/drain', { method: 'POST' }), { status: 401 })
  t.match(await act('fly'), { status: 404 })
  t.match(await act('weight?of=x'), { status: 400, text: /weight: expected a number/ })
  for (const blank of ['weight', 'weight?of=%20']) t.match(await act(blank), { status: 400 })
  const long = {
    method: 'POST',
    headers: { authorization: `Bearer ${TOKEN}` },
    body: Buffer.alloc(2 ** 23 + 1),
  }
  t.match(await get('actions/broadcast?topic=x', long), { status: 413 })
  t.match(await act('broadcast'), { status: 400, text: /topic/ })
  const parsing = createServer(async (asked, response) => {
    await asked.toArray()
    listener(asked, response)
  }).listen(0, '127.0.0.1')
  await once(parsing, 'listening')
  t.teardown(() => parsing.close())
  const { port } = parsing.address() as AddressInfo
  const behind = `http://127.0.0.1:${port}/actions/set?key=x`
  const said = await fetch(behind, { ...long, body: 'value' })
  t.equal(said.status, 500, 'the action fails if a body parser has consumed the value')
  t.match(await act('drain'), { status: 200 })
  t.equal(one.self.weight, 0)
  t.match(await act('weight?of=2'), { status: 200 })
  t.equal(one.self.weight, 2)
  const headers = { authorization: `Bearer ${TOKEN}`, 'gyre-operator': 'secret' }
  for (const forgotten of [
    await act('forget?of=m1'),
    await get('actions/forget?of=m1', { method: 'POST', headers }),
  ]) {
    t.match(forgotten, { status: 400, text: /expected a faulty member/ })
  }
  t.match(await get('elsewhere', { method: 'POST' }), { status: 404 })
  t.match(await act('leave'), { status: 200 })
  await until(() => other.members.length === 1)
  const without = await observed(t, other)
  t.match(await without.get('actions/leave', { method: 'POST' }), { status: 403 })
})

t.test('the admin server can be mounted in another server, and reports bind errors', async (t) => {
  const one = await join(t, { id: 'a' })
  const observer = observe(one, { hosts: ['Gyre.Example'] })
  t.teardown(() => observer.close())
  const server = createServer(observer.listener).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await new Promise((resolve) => server.once('listening', resolve))
  const { port } = server.address() as AddressInfo
  const mounted = `http://127.0.0.1:${port}/`
  t.equal((await fetch(`${mounted}status`)).status, 200)
  const named = await new Promise((resolve) => {
    const headers = { host: 'gyre.example:80' }
    request(`${mounted}status`, { headers }, (answer) => {
      answer.resume()
      resolve(answer.statusCode)
    }).end()
  })
  t.equal(named, 200)
  const web = createServer(under('/gyre', observer.listener)).listen(0, '127.0.0.1')
  t.teardown(() => web.close())
  await new Promise((resolve) => web.once('listening', resolve))
  const base = `http://127.0.0.1:${(web.address() as AddressInfo).port}/gyre`
  const sent = await fetch(base, { redirect: 'manual' })
  t.match(
    [sent.status, sent.headers.get('location')],
    [308, '/gyre/'],
    'the mount path redirects to its form with a trailing slash',
  )
  t.equal((await fetch(`${base}/status`)).status, 200)
  // The sources serve a placeholder instead of the status page. page.test.ts tests the built page.
  t.match(await (await fetch(mounted)).text(), /<title>gyre<\/title>/)
  await t.rejects(observer.listen(`127.0.0.1:${port}`), {
    code: 'BIND_FAILED',
    message: /EADDRINUSE/,
  })
  await t.rejects(observer.listen('here'), { code: 'BAD_ENDPOINT' })
})

t.test('the status of a withdrawn member matches the schema', async (t) => {
  const [member] = await cluster(t, 1)
  member.ring('jobs', { slots: 4 }).setWithdrawn(true)
  await until(() => member.status().members[0].withdrawnFrom !== undefined)
  const status = JSON.parse(JSON.stringify(member.status()))
  t.match(status.idle, [{ reason: 'user' }])
  follows(t, status, JSON.parse(readFileSync('docs/status.schema.json', 'utf8')), '')
})
