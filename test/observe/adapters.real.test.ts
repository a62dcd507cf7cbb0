import { Gauge } from 'prom-client'
import t from 'tap'
import { observe } from '../../lib/observe/index.js'
import { run } from '../../lib/cli/dispatch.js'
import { Histogram } from '../../lib/membership/core/index.js'
import { SharedStore, register } from '../support/accounts.js'
import { FakeTerminal } from '../cli/terminal.js'
import { cluster, join } from '../support/real-cluster.js'
import { until } from '../support/until.js'
import { startAgent } from '../support/agent.js'

t.test('gyre status and the metrics show the figures of entities and other adapters', async (t) => {
  const members = await cluster(t, 2)
  const { carts } = await register(members, ['carts'], { store: new SharedStore() })
  await Promise.all(Array.from({ length: 20 }, (_, key) => carts.get(`${key}`).add('tea')))
  for (const [index, member] of members.entries()) {
    const waitMs = new Histogram()
    waitMs.add(index === 0 ? 2 : 6)
    const histograms = { waitMs: waitMs.view, idleMs: new Histogram().view }
    const figures = { gauges: { queuedMails: 3 }, counters: { sent: 1 }, histograms }
    member.addStatus(() => ({ adapter: 'queue', name: 'a"\u001bb', ...figures }))
    member.addStatus(() => ({ adapter: 'queue', name: 'empty' }))
  }
  const server = observe(members[1])
  t.teardown(() => server.close())
  const url = await server.listen()
  const status = async (...flags: string[]): Promise<string> => {
    const terminal = new FakeTerminal()
    await run(['status', '--member', url, ...flags], terminal)
    return terminal.lines.join('\n')
  }
  t.match(await status(), /^entities carts on m1: \d+ active, 20 calls, /m)
  const all = await status('--all')
  t.match(all, /^entities carts on 2 members: 20 active, 20 calls, 20 commits, .* commit time/m)
  t.match(all, ' on 2 members: 6 queued mails, 2 sent, wait time 4.0 ms (at most 6 ms)\n')
  t.match(all, 'queue empty on 2 members: no measurements')
  t.notMatch(all, '\u001b')

  const metrics = await (await fetch(`${url}metrics`)).text()
  const queue = 'cluster="gyre",adapter="queue",name="a\\"\u001bb",measurement'
  for (const line of [
    'gyre_entities_calls_total{cluster="gyre",type="carts"} 20',
    'gyre_entities_commit_seconds_bucket{cluster="gyre",type="carts",le="+Inf"} ',
    `gyre_adapter_value{${queue}="queuedMails"} 3`,
    `gyre_adapter_events_total{${queue}="sent"} 1`,
    `gyre_adapter_duration_seconds_sum{${queue}="waitMs"} 0.006`,
  ]) {
    t.ok(metrics.includes(`\n${line}`), line)
  }
  t.notMatch(metrics, 'adapter="entities"')
})

t.test("/readyz waits for an adapter's check, and never fails because of it later", async (t) => {
  const member = await join(t)
  let reason: string | undefined = 'the copies are incomplete'
  member.addReadinessCheck(() => reason)
  const server = observe(member)
  t.teardown(() => server.close())
  const url = await server.listen()
  const probe = async (): Promise<string> => {
    const response = await fetch(`${url}readyz`)
    return `${response.status} ${await response.text()}`
  }
  t.equal(await probe(), '503 the copies are incomplete\n')
  for (reason of [undefined, 'a backup is missing']) t.equal(await probe(), '200 ok\n')
})

t.test('gyre status --all does not call a ring settled if any member sees no owner', async (t) => {
  const members = await cluster(t, 2)
  await Promise.all(members.map((member) => member.ring('jobs', { slots: 8 }).settled()))
  // Only an owner knows that its lease has expired, which this replacement imitates.
  const ring = members[1].ring('jobs')
  Object.defineProperty(ring, 'status', { value: { ...ring.status, unowned: 4, settled: false } })
  const terminal = new FakeTerminal()
  await run(['status', '--all', '--member', members[0].self.endpoint], terminal)
  t.match(terminal.lines.join('\n'), /ring jobs: .* 4 without an owner/)
})

t.test('the survivor of a real kill -9 knows that the process has exited', async (t) => {
  const survivor = await join(t, { profile: 'local' })
  const { child } = await startAgent(t, 'victim', ['--seed', survivor.self.endpoint])
  await until(() => survivor.metrics.gauges.watches === 1)
  const instance = survivor.member('victim')?.instance as string
  child.kill('SIGKILL')
  await until(() => survivor.members.length === 1)
  t.equal(survivor.processState('victim', instance), 'exited')
})

t.test('the admin server responds with status 500 if collecting a metric fails', async (t) => {
  const [member] = await cluster(t, 1)
  const admin = observe(member)
  const collect = (): never => {
    throw new Error('the sensor is broken')
  }
  admin['registry'].registerMetric(
    new Gauge({ name: 'sensor', help: 'Fails.', registers: [], collect }),
  )
  t.teardown(() => admin.close())
  const response = await fetch(`${await admin.listen()}metrics`)
  t.same([response.status, await response.text()], [500, 'the sensor is broken\n'])
})
