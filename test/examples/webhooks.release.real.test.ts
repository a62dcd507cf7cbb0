import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import t, { type Test } from 'tap'
import { type ExampleProcess, startExample, stopExample } from '../support/example-process.js'
import { freePort } from '../support/free-port.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { type Receiver, startReceiver } from '../support/receiver.js'
import { until } from '../support/until.js'

// Runs examples/webhooks with its one command, and judges it by what its receiver gets.

const SERVERS = [0, 1, 2]
const TENANTS = ['acme', 'beta', 'corp', 'dart', 'echo', 'fern']
const OUTAGE_MS = 60_000

t.setTimeout(900_000)

class Service {
  readonly example: ExampleProcess
  private readonly port: number

  static async start(t: Test, flags: readonly string[]): Promise<Service> {
    const ports = [await freePort(), await freePort(), await freePort()]
    while (ports.at(-1) !== ports.at(-3) + 2) ports.push(await freePort())
    const port = ports.at(-3)
    const example = await startExample('webhooks/start.js', ['--port', String(port), ...flags])
    t.teardown(() => stopExample(example))
    const service = new Service(example, port)
    await service.ready()
    return service
  }

  constructor(example: ExampleProcess, port: number) {
    this.example = example
    this.port = port
  }

  async request(method: string, path: string, body?: string, key?: string, server = 0) {
    const headers = key === undefined ? {} : { 'idempotency-key': key }
    const init = { method, headers, body, signal: AbortSignal.timeout(40_000) }
    const response = await fetch(`http://127.0.0.1:${this.port + server}/${path}`, init)
    return { status: response.status, headers: response.headers, text: await response.text() }
  }

  async get(path: string): Promise<any> {
    return JSON.parse((await this.request('GET', path)).text)
  }

  /** Repeats an event on one server after another until it has been accepted. */
  async publish(tenant: string, key: string, body: string): Promise<void> {
    let server = Math.floor(3 * Math.random())
    await until(async () => {
      const sent = this.request('POST', `${tenant}/events`, body, key, server++ % 3)
      return (await sent.catch(() => {}))?.status === 202
    }, 120_000)
  }

  async ready(): Promise<void> {
    const isReady = async (server: number): Promise<boolean> => {
      const response = this.request('GET', 'ready', undefined, undefined, server)
      return (await response.catch(() => {}))?.status === 204
    }
    for (const server of SERVERS) await until(() => isReady(server), 120_000)
  }

  /** Sends a signal to a process, and waits until its replacement is ready. */
  async restart(server: number, signal: NodeJS.Signals): Promise<void> {
    const id = `server-${server + 1}`
    const pid = () => this.example.lines.findLast((line) => line.id === id)!.pid as number
    const before = pid()
    process.kill(before, signal)
    await until(() => pid() !== before, 120_000)
    await this.ready()
  }
}

t.test('by default, the example delivers to its own receiver', { timeout: 120_000 }, async (t) => {
  const service = await Service.start(t, ['--digest', '*/2 * * * * *'])
  const { lines } = service.example
  const statusOf = async (...args: Parameters<Service['request']>) => {
    return (await service.request(...args)).status
  }
  t.match(lines[0], { receiver: /^http:\/\/127\.0\.0\.1:/ })
  t.equal(await statusOf('POST', 'acme/events', '{}', 'early'), 409)
  t.equal(await statusOf('PUT', 'acme/endpoints/shop', 'http://127.0.0.1:1/'), 400)
  t.equal(await statusOf('PUT', 'acme/endpoints/shop', '/shop'), 204)
  const large = `"${'x'.repeat(40_000)}"`
  const events = [
    ['a'],
    ['a'],
    ['b', '429'],
    ['c', '410'],
    ['a', '1'],
    [''],
    ['d', '{'],
    ['e', large],
  ]
  const statuses = []
  for (const [key, body = '{}'] of events)
    statuses.push(await statusOf('POST', 'acme/events', body, key, statuses.length % 3))
  t.same(statuses, [202, 202, 202, 202, 422, 400, 400, 413])

  const received = () => lines.filter(({ path }) => path === '/shop')
  await until(async () => (await service.get('acme/endpoints/shop')).failed === 1)
  const [failure] = await service.get('acme/endpoints/shop/failures')
  t.match(failure, { job: '410', error: 'the receiver responded with 410' })
  t.equal(await statusOf('POST', `acme/endpoints/shop/failures/${failure.position}`), 202)
  t.equal(await statusOf('POST', `acme/endpoints/shop/failures/${failure.position}`), 404)
  await until(() => received().length === 5)
  t.same(
    received().map(({ body, status }) => `${body} ${status}`),
    ['{} 200', '429 429', '429 200', '410 410', '410 410'],
  )
  t.same(
    received()
      .slice(3)
      .map((one) => one.received),
    [failure.id, failure.id],
  )

  t.equal(await statusOf('PUT', 'acme/digest', 'Mars/Olympus'), 400)
  t.equal(await statusOf('PUT', 'acme/digest', 'Europe/Berlin'), 204)
  const digests = () => lines.filter(({ path }) => path === '/digests')
  await until(() => digests().length >= 2)
  const [first, second] = digests().map(({ body }) => JSON.parse(body as string))
  t.match(
    [first, second],
    [
      { tenant: 'acme', events: 3 },
      { events: 0, dueAt: first.dueAt + 2_000 },
    ],
  )
  await stopExample(service.example)
  t.equal(service.example.child.exitCode, 0)
})

t.test('an endpoint that keeps rejecting events waits until it is registered again', async (t) => {
  const receiver = await startReceiver(t)
  const service = await Service.start(t, ['--receiver', receiver.url])
  receiver.respond = (_, response) => response.writeHead(410).end()
  await service.request('PUT', 'acme/endpoints/shop', '/old')
  for (const n of '123456') await service.publish('acme', n, n)
  await until(() => receiver.requests.length === 4)
  await sleep(3_000)
  t.same(await service.get('acme/endpoints/shop'), { jobs: 3, failed: 3, failedInARow: 3 })
  receiver.respond = (_, response) => response.end()
  await service.request('PUT', 'acme/endpoints/shop', '/new')
  await until(() => receiver.requests.length === 7)
  t.equal(receiver.requests.map(({ body }) => body).join(''), '1234456')
})

t.test('an overloaded service responds with 503', { skip: noPostgres }, async (t) => {
  const database = await startPostgres()
  t.teardown(() => database.stop())
  const receiver = await startReceiver(t)
  const service = await Service.start(t, ['--database', database.url, '--receiver', receiver.url])
  // The calls of one key share their commits, so only many tenants can overload the table.
  const tenants = Array.from({ length: 500 }, (_, n) => `tenant-${n}`)
  for (const tenant of tenants) await service.request('PUT', `${tenant}/endpoints/shop`, '/shop')
  const client = new pg.Client(database.url)
  await client.connect()
  t.teardown(() => client.end())
  await client.query(`CREATE FUNCTION slowly() RETURNS trigger AS $$ BEGIN
      PERFORM pg_advisory_xact_lock(1), pg_sleep(0.02);
      RETURN NEW;
    END $$ LANGUAGE plpgsql;
    CREATE TRIGGER slowly BEFORE INSERT OR UPDATE ON gyre_entities
      FOR EACH ROW EXECUTE FUNCTION slowly()`)
  // The table accepts 50 rows per second, and the clients offer up to 200 events.
  const pending = []
  let refusals = 0
  for (let n = 0; n < 4_000; n++, await sleep(5)) {
    if (refusals >= 20) break
    const path = `${tenants[n % tenants.length]}/events`
    const posted = service.request('POST', path, `${n}`, `${n}`, n % 3).then((response) => {
      if (response.status === 503) refusals++
      return { ...response, body: `${n}` }
    })
    pending.push(posted)
  }
  await client.query(
    `CREATE OR REPLACE FUNCTION slowly() RETURNS trigger AS 'BEGIN RETURN NEW; END' LANGUAGE plpgsql`,
  )
  const responses = await Promise.all(pending)
  const having = (code: number) => responses.filter(({ status }) => status === code)
  const [accepted, refused, undecided] = [having(202), having(503), having(504)]
  t.ok(accepted.length > 0 && refused.length > 0, `${refused.length} of ${pending.length} refused`)
  t.equal(accepted.length + refused.length + undecided.length, responses.length)
  t.ok([...refused, ...undecided].every(({ headers }) => headers.has('retry-after')))
  const hasArrived = ({ body }) => receiver.requests.some((request) => request.body === body)
  await until(() => accepted.every(hasArrived), 120_000)
  await sleep(1_000)
  t.same(refused.filter(hasArrived), [], 'no refused event arrives')
})

/** Publishes each event twice during the faults, and requires that every accepted event arrives in order. */
async function deliverThroughFaults(t: Test, service: Service, receiver: Receiver): Promise<void> {
  /** The numbers of each tenant's events in the order in which the receiver has accepted them. */
  const arrived = Object.fromEntries(TENANTS.map((tenant) => [tenant, [] as number[]]))
  const accepted = Object.fromEntries(TENANTS.map((tenant) => [tenant, [] as number[]]))
  let [downTenant, refusals, isOver] = ['', 0, false]
  receiver.respond = ({ body }, response) => {
    const { tenant, n } = JSON.parse(body)
    if (tenant === downTenant) return void (refusals++, response.destroy())
    arrived[tenant].push(n)
    setTimeout(() => response.end(), 100)
  }
  const repetitions = () =>
    Object.values(arrived).reduce((sum, list) => sum + list.length - new Set(list).size, 0)
  for (const tenant of TENANTS) await service.request('PUT', `${tenant}/endpoints/shop`, '/shop')
  const clients = TENANTS.map(async (tenant) => {
    for (let n = 0; ; n++, await sleep(200)) {
      if (isOver) return
      const publish = () => service.publish(tenant, `${n}`, JSON.stringify({ tenant, n }))
      await Promise.all([publish(), publish()])
      accepted[tenant].push(n)
    }
  })
  try {
    await sleep(2_000)
    for (const server of SERVERS) await service.restart(server, 'SIGTERM')
    t.equal(repetitions(), 0, 'a rolling deploy repeats no event')
    downTenant = TENANTS[0]
    const outage = sleep(OUTAGE_MS)
    await sleep(5_000)
    await service.restart(1, 'SIGKILL')
    const before = arrived[TENANTS[1]].length
    await outage
    t.ok(refusals >= 3 && arrived[TENANTS[1]].length > before, 'the outage blocks only one tenant')
    downTenant = ''
  } finally {
    isOver = true
    await Promise.all(clients)
  }
  for (const tenant of TENANTS) {
    await until(async () => (await service.get(`${tenant}/endpoints/shop`)).jobs === 0, 240_000)
    await until(() => new Set(arrived[tenant]).size >= accepted[tenant].length)
    const withoutRepetitions = arrived[tenant].filter((n, at, list) => n !== list[at - 1])
    t.same(
      withoutRepetitions,
      accepted[tenant],
      `the ${accepted[tenant].length} events of ${tenant}`,
    )
  }
  t.ok(repetitions() <= TENANTS.length, `the kill has repeated ${repetitions()} events`)
}

const STORES = { PostgreSQL: noPostgres, 'the memory store': undefined }
for (const [store, skip] of Object.entries(STORES)) {
  const title = `on ${store}, events keep their order through a deploy, a kill and an outage`
  t.test(title, { skip, timeout: 600_000 }, async (t) => {
    const database = store === 'PostgreSQL' ? await startPostgres() : undefined
    t.teardown(() => database?.stop())
    const receiver = await startReceiver(t)
    const flags = ['--receiver', receiver.url, ...(database ? ['--database', database.url] : [])]
    await deliverThroughFaults(t, await Service.start(t, flags), receiver)
  })
}
