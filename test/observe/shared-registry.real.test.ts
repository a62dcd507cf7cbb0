import { AggregatorRegistry, Registry } from 'prom-client'
import t from 'tap'
import { exportMetrics, observe } from '../../lib/observe/index.js'
import { cluster, join } from '../support/real-cluster.js'

t.test("prom-client's aggregation adds up shares, but not views of the cluster", async (t) => {
  const members = await cluster(t, 3)
  await Promise.all(
    members.map((one) => one.ring('jobs', { slots: 16 })).map((ring) => ring.settled()),
  )
  const all = await Promise.all(members.map((one) => exportMetrics(one).getMetricsAsJSON()))
  const text = await AggregatorRegistry.aggregate(all).metrics()
  t.match(text, 'gyre_members{cluster="gyre",state="alive"} 3\n')
  t.match(text, 'gyre_ring_size{cluster="gyre",ring="jobs"} 16\n')
  const owned = members.map((one) => one.ring('jobs', { slots: 16 }).owned.length)
  t.match(text, `gyre_ring_slots{cluster="gyre",ring="jobs"} ${owned[0] + owned[1] + owned[2]}\n`)
})

t.test('members that share a registry are told apart by an id label', async (t) => {
  const [a, b] = await cluster(t, 2)
  const registry = new Registry()
  const alive = async (): Promise<string[]> => {
    return (await registry.metrics())
      .split('\n')
      .filter((line) => /^gyre_members.*alive/.test(line))
  }
  for (const member of [a, a]) exportMetrics(member, registry)
  t.same(await alive(), ['gyre_members{cluster="gyre",state="alive"} 2'])
  exportMetrics(b, registry)
  t.same(await alive(), [
    'gyre_members{cluster="gyre",id="m0",state="alive"} 2',
    'gyre_members{cluster="gyre",id="m1",state="alive"} 2',
  ])
  await Promise.all([a.close(), b.close()])
  exportMetrics(await join(t, { id: 'm0' }), registry)
  t.same(
    await alive(),
    ['gyre_members{cluster="gyre",state="alive"} 1'],
    'closed members are dropped',
  )
})

t.test('the admin server accepts an IPv4 address in brackets', async (t) => {
  const warnings: string[] = []
  const logger = { info() {}, error() {}, warn: (_: object, text: string) => warnings.push(text) }
  const server = observe(await join(t, { logger }))
  t.teardown(() => server.close())
  const url = await server.listen('[127.0.0.1]:0')
  t.equal((await fetch(`${url}readyz`)).status, 200)
  t.same(warnings, [], 'the address is recognised as loopback')
})
