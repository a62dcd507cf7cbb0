import t from 'tap'
import { encodeStatus } from '../../../lib/cluster/diagnostics/status.js'
import { readStatus } from '../../../lib/cluster/index.js'
import { Histogram } from '../../../lib/membership/core/index.js'
import { type AdapterStatus, joinCluster } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'

const PROBLEM = { code: 'FULL', message: 'm', effect: 'e', help: 'h', urgent: true }

t.test("an adapter's reports are merged into the status that peers read", async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const [a, b] = await world.joinAll()
    b.ring('mail', { slots: 4 })
    await b.ring('mail').settled()
    const waitMs = new Histogram()
    waitMs.add(3)
    const queue = { adapter: 'queue', name: 'mail' }
    const remove = b.addStatus(() => ({ ...queue, gauges: { depth: 2 }, problems: [PROBLEM] }))
    b.addStatus(() => ({ ...queue, counters: { sent: 5 }, histograms: { waitMs: waitMs.view } }))
    b.addStatus(() => ({ ...queue, name: 'sms' }))
    const statuses = new Map<string, unknown>()
    for await (const { member, status } of a.statuses()) statuses.set(member, status)
    t.match(statuses.get(b.id), {
      adapters: [
        {
          ...queue,
          gauges: { depth: 2 },
          counters: { sent: 5 },
          histograms: { waitMs: { sum: 3 } },
        },
        { name: 'sms' },
      ],
      troubles: [{ ...PROBLEM, ring: 'mail' }],
    })
    remove()
    t.same(b.status().troubles, [])

    const read = (adapters: unknown) =>
      readStatus(Buffer.from(JSON.stringify({ ...b.status(), adapters })), b.id).adapters
    t.same(read([7, queue]), [queue], 'a malformed report of a peer is dropped')
    t.equal(read(undefined), undefined, 'a status may have no reports')
  })
})

t.test('a status omits its labelled figures if peers could not read it otherwise', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const cluster = await world.join(0)
    let topic = 'short'
    cluster.addStatus(() => ({ adapter: 'queue', name: 'mail', labelled: [{ labels: { topic } }] }))
    const read = () => readStatus(encodeStatus(cluster.status()), 'a').adapters as AdapterStatus[]
    t.equal(read()[0].labelled?.length, 1)
    topic = 'x'.repeat(5_000_000)
    t.equal(read()[0].labelled, undefined)
  })
})

t.test('a report that fails is omitted, and is a fault once per series of failures', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const cluster = await world.join(0)
    const faults: string[] = []
    cluster.on('fault', ({ message }) => faults.push(message))
    const good = { adapter: 'queue', name: 'mail' }
    let report: () => unknown = () => good
    cluster.addStatus(() => report() as AdapterStatus)
    const histogram = { count: 1, sum: 1, max: 1 }
    const reports = [
      () => JSON.parse('{'),
      () => Promise.reject(new Error('late')),
      () => undefined,
      () => ({ ...good, adapter: 'a"b' }),
      () => ({ ...good, gauges: { 'a b': 1 } }),
      () => ({ ...good, counters: { sent: NaN } }),
      () => ({ ...good, histograms: { ms: histogram } }),
      () => ({ ...good, histograms: { ms: { ...histogram, atMost: [[1]] } } }),
      () => ({ ...good, problems: [{ ...PROBLEM, help: 1 }] }),
      () => ({ ...good, problems: [{ ...PROBLEM, keys: 1 }] }),
      () => ({ ...good, labelled: {} }),
      ...[undefined, {}, { le: '1' }, { 'a b': 'c' }, { topic: 1 }].map((labels) => {
        return () => ({ ...good, labelled: [{ labels }] })
      }),
      () => ({ ...good, labelled: [{ labels: { topic: 'a' }, gauges: { depth: NaN } }] }),
    ]
    for (const bad of reports) {
      report = bad
      t.same([cluster.status().adapters, cluster.status().adapters], [[], []], String(bad))
      report = () => good
      t.equal(cluster.status().adapters?.length, 1)
    }
    t.equal(faults.length, reports.length)
    t.match(faults, [/^a status report threw/, /^addStatus: expected/])
    t.throws(() => cluster.addStatus(good as never), { code: 'BAD_OPTION' })
  })
})

t.test(
  'a member becomes ready when its checks pass, and stays ready until it leaves',
  async (t) => {
    await simulate({ nodes: 1, seed: 1 }, async (world) => {
      const cluster = await world.join(0)
      let reason: string | undefined = 'copying'
      cluster.addReadinessCheck(() => reason)
      const removers = [
        cluster.addReadinessCheck(() => JSON.parse('{')),
        cluster.addReadinessCheck((() => Promise.reject(new Error('late'))) as never),
      ]
      t.match(cluster.readiness(), { ready: false, reasons: ['copying', /threw/, /type object/] })
      for (const remove of removers) remove()
      t.same(cluster.readiness(), { ready: false, reasons: ['copying'] })
      reason = undefined
      t.same(cluster.readiness(), { ready: true, reasons: [] })
      reason = 'a backup is missing'
      cluster.addReadinessCheck(() => 'added later')
      t.same(cluster.readiness(), { ready: true, reasons: [] })
      const leaving = cluster.leave()
      t.same(cluster.readiness(), { ready: false, reasons: ['the member is leaving'] })
      await leaving
    })
  },
)

t.test('a member is standalone only without seeds and on loopback', async (t) => {
  const first = await joinCluster({ bind: '127.0.0.1:0' })
  t.teardown(() => first.close())
  const second = await joinCluster({ bind: '127.0.0.1:0', seeds: [first.self.endpoint] })
  t.teardown(() => second.close())
  t.same([first.standalone, second.standalone], [true, false])
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    t.equal(
      (await world.join(0, { seeds: [] })).standalone,
      false,
      'a member with a network address is not standalone',
    )
  })
})
