import type { ServerResponse } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import t, { type Test } from 'tap'
import { type ExampleProcess, startExample, stopExample } from '../support/example-process.js'
import { freePort } from '../support/free-port.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { startReceiver } from '../support/receiver.js'
import { until } from '../support/until.js'

// Runs examples/webhooks with its one command, and judges it by what its receiver gets.

const WORKERS = ['worker-1', 'worker-2', 'worker-3']
const MAX_TASKS = 8
/** tap modifies the options of a test, so each test gets a copy. */
const options = { skip: noPostgres, timeout: 300_000 }

t.setTimeout(600_000)

class Service {
  readonly example: ExampleProcess
  private readonly port: number

  static async start(t: Test, flags: readonly string[]): Promise<Service> {
    let port = await freePort()
    for (let next; (next = await freePort()) !== port + 1;) port = next
    const example = await startExample('webhooks/start.js', ['--port', String(port), ...flags])
    t.teardown(() => stopExample(example))
    await until(() => example.lines.filter(({ ready }) => ready).length === 5)
    return new Service(example, port)
  }

  constructor(example: ExampleProcess, port: number) {
    this.example = example
    this.port = port
  }

  async get(path: string): Promise<any> {
    return (await fetch(`http://127.0.0.1:${this.port}/${path}`)).json()
  }

  async post(id: string, body = '{}', web = 0): Promise<Response> {
    const [tenant, key] = id.split('/')
    const init = { method: 'POST', headers: { 'idempotency-key': key }, body }
    const response = await fetch(`http://127.0.0.1:${this.port + web}/${tenant}/webhooks`, init)
    await response.arrayBuffer()
    return response
  }

  /** Repeats a submission on alternating web processes until it has been accepted. */
  async submit(id: string, body?: string): Promise<void> {
    let web = 0
    await until(async () => (await this.post(id, body, web++ % 2).catch(() => {}))?.status === 202)
  }

  /** Sends a signal to a process, and waits until its replacement is ready. */
  async restart(id: string, signal: NodeJS.Signals): Promise<void> {
    const pid = () => this.example.lines.findLast((line) => line.id === id)!.pid as number
    const before = pid()
    process.kill(before, signal)
    await until(() => pid() !== before)
  }
}

async function startOnPostgres(t: Test) {
  const database = await startPostgres()
  t.teardown(() => database.stop())
  const receiver = await startReceiver(t)
  const service = await Service.start(t, ['--database', database.url, '--receiver', receiver.url])
  const received = () => receiver.requests.map(({ id }) => id)
  return { database, receiver, service, received }
}

const idsOf = (prefix: string, length: number) => Array.from({ length }, (_, n) => `${prefix}${n}`)

t.test('by default, the example delivers to its own receiver', { timeout: 120_000 }, async (t) => {
  const service = await Service.start(t, [])
  const { lines } = service.example
  t.match(lines[0], { receiver: /^http:\/\/127\.0\.0\.1:/ })
  const requests = [['a'], ['a'], ['b', '429'], ['c', '410'], ['a', '1'], [''], ['d', '{'], ['d e']]
  const statuses = []
  for (const [key, body] of requests)
    statuses.push((await service.post(`acme/${key}`, body)).status)
  t.same(statuses, [202, 202, 202, 202, 422, 400, 400, 400])
  t.equal((await service.post('acme/large', `"${'x'.repeat(70_000)}"`)).status, 413)
  await until(async () => (await service.get('acme/webhooks/b')).status === 'delivered')
  const printed = lines
    .filter((line) => line.received)
    .map((one) => `${one.received} ${one.status}`)
  t.same(printed.sort(), ['acme/a 200', 'acme/b 200', 'acme/b 429', 'acme/c 410'])
  t.match(await service.get('acme/failures'), {
    length: 1,
    0: { position: 0, value: { id: 'acme/c', attempts: 1, lastResult: { status: 410 } } },
  })
  t.same(await service.get('acme/failures?before=0'), [])
  t.same(await service.get('other/failures'), [])
  await stopExample(service.example)
  t.equal(service.example.child.exitCode, 0)
})

t.test('on PostgreSQL', { ...options }, async (t) => {
  const { database, receiver, service, received } = await startOnPostgres(t)

  await t.test('a retry waits for Retry-After, and sends the same bytes', async (t) => {
    const body = '{ "amount": 1.0 }'
    receiver.respond = (_, response) => {
      response.writeHead(received().length === 1 ? 503 : 200, { 'retry-after': '4' }).end()
    }
    await service.submit('acme/later', body)
    await until(() => received().length === 2)
    const [first, second] = receiver.requests.splice(0)
    t.ok(second.at - first.at >= 4_000)
    t.same([first.body, second.body], [body, body])
  })

  await t.test(
    'a tenant does not wait for the backlog of another tenant',
    { ...options },
    async (t) => {
      const held: ServerResponse[] = []
      receiver.respond = (_, response) => held.push(response)
      await Promise.all(idsOf('large/', 300).map((id) => service.submit(id)))
      await service.submit('small/0')
      const before = received().length
      receiver.respond = (_, response) => setTimeout(() => response.end(), 500)
      for (const response of held) response.end()
      await until(() => new Set(received()).size === 301)
      const overtakers = received().indexOf('small/0') - before
      const places = WORKERS.length * MAX_TASKS
      t.ok(overtakers < 2 * places, `${overtakers} of the large tenant's waiting webhooks go first`)
      receiver.requests.length = 0
    },
  )

  await t.test('a deploy repeats no webhook, and a kill loses none', { ...options }, async (t) => {
    receiver.respond = (_, response) => setTimeout(() => response.end(), 500)
    const submitted: string[] = []
    /** Submits each webhook twice during a fault, and returns how many were received again. */
    async function repeatedDuring(phase: string, fault: () => Promise<void>): Promise<number> {
      let isOver = false
      const clients = idsOf('tenant-', 4).map(async (tenant) => {
        for (let n = 0; ; n++, await sleep(100)) {
          if (isOver) return
          submitted.push(`${tenant}/${phase}-${n}`)
          await Promise.all([0, 1].map(() => service.submit(`${tenant}/${phase}-${n}`)))
        }
      })
      await sleep(2_000)
      await fault().finally(() => (isOver = true))
      await Promise.all(clients)
      for (const id of submitted) {
        const path = id.replace('/', '/webhooks/')
        await until(async () => (await service.get(path)).status === 'delivered')
      }
      const ids = received()
      t.same(new Set(ids), new Set(submitted), `all ${submitted.length} arrive after the ${phase}`)
      receiver.requests.length = 0
      return ids.length - submitted.splice(0).length
    }
    const afterDeploy = await repeatedDuring('deploy', async () => {
      for (const id of [...WORKERS, 'web-1', 'web-2']) await service.restart(id, 'SIGTERM')
    })
    t.equal(afterDeploy, 0, 'the deploy repeats none')
    const afterKill = await repeatedDuring('kill', async () => {
      // Once every place is taken, the kill is certain to interrupt attempts.
      const held: ServerResponse[] = []
      const { respond } = receiver
      receiver.respond = (_, response) => held.push(response)
      await until(() => held.length === WORKERS.length * MAX_TASKS)
      receiver.respond = respond
      const restarts = ['worker-1', 'web-1'].map((id) => service.restart(id, 'SIGKILL'))
      for (const response of held) response.end()
      await Promise.all(restarts)
    })
    t.equal(afterKill, MAX_TASKS, 'the kill repeats only the attempts of its worker')
  })

  await t.test('an overloaded service responds with 503', { ...options }, async (t) => {
    receiver.respond = (_, response) => response.end()
    const client = new pg.Client(database.url)
    await client.connect()
    t.teardown(() => client.end())
    await client.query(`CREATE FUNCTION slowly() RETURNS trigger AS $$ BEGIN
        PERFORM pg_advisory_xact_lock(1), pg_sleep(0.02);
        RETURN NEW;
      END $$ LANGUAGE plpgsql;
      CREATE TRIGGER slowly BEFORE INSERT ON gyre_entities FOR EACH ROW EXECUTE FUNCTION slowly()`)
    // The table accepts 50 rows per second, and the clients offer 200.
    const pending: Promise<readonly [string, Response]>[] = []
    let refusals = 0
    for (const id of idsOf('flood/', 4_000)) {
      if (refusals >= 20) break
      const posted = service.post(id).then((response) => {
        if (response.status === 503) refusals++
        return [id, response] as const
      })
      pending.push(posted)
      await sleep(5)
    }
    await client.query('DROP TRIGGER slowly ON gyre_entities')
    const responses = await Promise.all(pending)
    const having = (code: number) => responses.filter(([, { status }]) => status === code)
    const [accepted, refused] = [having(202), having(503)]
    t.ok(
      accepted.length > 0 && refused.length > 0,
      `${refused.length} of ${pending.length} refused`,
    )
    t.equal(accepted.length + refused.length, responses.length)
    t.ok(refused.every(([, { headers }]) => headers.has('retry-after')))
    await until(() => new Set(received()).size >= accepted.length, 120_000)
    await sleep(1_000)
    t.same(received().sort(), accepted.map(([id]) => id).sort(), 'only accepted webhooks arrive')
  })
})
