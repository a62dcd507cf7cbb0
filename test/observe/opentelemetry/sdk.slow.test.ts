import { SpanStatusCode } from '@opentelemetry/api'
import { MeterProvider, MetricReader } from '@opentelemetry/sdk-metrics'
import t from 'tap'
import { meterCluster, traceMessages } from '../../../lib/observe/opentelemetry/index.js'
import { Entity, EntityTask, entities, memoryStore } from '../../../lib/entities/index.js'
import { exportMetrics } from '../../../lib/observe/index.js'
import { simulate } from '../../../sim/index.js'
import { asUser, currentTrace, startTracing } from '../../support/traces.js'

// These tests use the real SDK with its defaults, in simulated time.

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

function withType(t, Class, test) {
  const spans = startTracing(t)
  return simulate({ nodes: 2, seed: 1 }, async (world) => {
    const clusters = await world.joinAll({ tracing: traceMessages() })
    const seen = []
    const types = clusters.map((cluster, index) => {
      cluster.on('fault', () => {})
      const env = { seen }
      return (env.type = world
        .node(index)
        .run(() => entities(cluster, 'jobs', Class, { store: memoryStore(), env })))
    })
    await Promise.all(types.map(({ ring }) => ring.settled()))
    await test({ world, clusters, types, jobs: types[0], seen, spans })
  })
}

for (const way of ['itself', 'through a nested call']) {
  t.test(`a task that a callback starts ${way} begins a linked trace without baggage`, (t) => {
    class Poller extends Entity {
      state = {}
      poll = new EntityTask(
        this,
        'poll',
        ({ env }) => void env.seen.push(currentTrace()),
        async () => {
          if (this.env.seen.length === 3) return
          if (way === 'itself') this.start()
          else await this.env.type.get(`${this.key}+`).start()
        },
      )
      start() {
        this.poll.start()
      }
    }
    return withType(t, Poller, async ({ world, jobs, seen, spans }) => {
      const first = await asUser('ann', () => jobs.get('a').start())
      await world.sleep(5_000)
      t.same(
        seen.map(({ user }) => user),
        ['ann', undefined, undefined],
      )
      const ids = seen.map(({ traceId }) => traceId)
      t.same([ids[0], new Set(ids).size], [first, 3])
      const runs = spans.filter(({ name }) => name === 'task jobs.poll')
      t.same(
        runs.map(({ links }) => links[0]?.context.traceId),
        [undefined, ids[0], ids[1]],
      )
    })
  })
}

t.test('a long chain of messages is cut into linked traces', (t) => {
  class Relay extends Entity {
    state = {}
    pass(left) {
      this.env.seen.push(currentTrace())
      if (left > 0) this.send(this.env.type, `${left}`).pass(left - 1)
    }
  }
  return withType(t, Relay, async ({ world, jobs, seen }) => {
    await asUser('ann', () => jobs.get('first').pass(99))
    await world.sleep(10_000)
    const ids = seen.map(({ traceId }) => traceId)
    const lengths = [...new Set(ids)].map((id) => ids.filter((other) => other === id).length)
    t.same(lengths, [33, 33, 33, 1])
    t.equal(seen.filter(({ user }) => user === 'ann').length, 33)
  })
})

class Job extends Entity {
  state = {}
  run = new EntityTask(
    this,
    'run',
    async ({ env, signal }, kind) => {
      env.seen.push(currentTrace())
      if (kind === 'throws') throw new Error('broken')
      if (kind === 'hangs') await new Promise(() => {})
      if (kind === 'is late') await sleep(2_000)
      if (kind === 'is stopped')
        await new Promise((_, reject) => signal.addEventListener('abort', reject))
    },
    () => {},
    { timeoutMs: 1_000 },
  )
  start(kind) {
    this.run.start(kind)
  }
  stop() {
    this.run.stop()
  }
}

t.test('baggage that is too long to store is dropped without the trace', (t) => {
  return withType(t, Job, async ({ world, jobs, seen }) => {
    const traceId = await asUser('a'.repeat(2_000), () => jobs.get('a').start('returns'))
    await world.sleep(1_000)
    t.same(seen, [{ traceId, user: undefined }])
  })
})

const FAILS = { returns: false, throws: true, hangs: true, 'is late': true, 'is stopped': false }
for (const [kind, isFailure] of Object.entries(FAILS)) {
  t.test(`the span of a task that ${kind} agrees with the metrics`, (t) => {
    return withType(t, Job, async ({ world, clusters, jobs, spans }) => {
      await jobs.get('a').start(kind)
      await world.sleep(500)
      if (kind === 'is stopped') await jobs.get('a').stop()
      await world.sleep(5_000)
      const runs = spans.filter(({ name }) => name === 'task jobs.run')
      t.same(
        runs.map(({ status }) => status.code === SpanStatusCode.ERROR),
        [isFailure],
      )
      const all = await Promise.all(clusters.map((cluster) => scrape(cluster)))
      const counted = all
        .flatMap((one) => Array.from(one))
        .filter(([name]) => /^entities_task_\w*(fail|error)/.test(name))
      t.ok(counted.length > 0)
      t.equal(
        counted.reduce((sum, [, value]) => sum + value, 0),
        Number(isFailure),
      )
    })
  })
}

const seriesName = (name, labels) => {
  const pairs = Object.entries(labels).map((pair) => pair.join('='))
  return `${name.replace(/^gyre./, '').replace(/_total$/, '')} ${pairs.toSorted()}`
}

/** Returns the series of `/metrics`, optionally of one type of metric. */
async function scrape(cluster, type) {
  const families = await exportMetrics(cluster).getMetricsAsJSON()
  const wanted = families.filter((family) => type === undefined || family.type === type)
  return new Map(
    wanted.flatMap(({ name, values }) => {
      return values.map(({ metricName = name, labels, value }) => [
        seriesName(metricName, labels),
        value,
      ])
    }),
  )
}

function startSdk(views) {
  const reader = new (class extends MetricReader {
    async onForceFlush() {}
    async onShutdown() {}
  })()
  const provider = new MeterProvider({ readers: [reader], views })
  async function collect({ scope = 'gyre', onlyGauges = false } = {}) {
    const { scopeMetrics } = (await reader.collect()).resourceMetrics
    const { metrics } = scopeMetrics.find((one) => one.scope.name === scope)
    const wanted = metrics.filter(({ descriptor }) => !onlyGauges || /GAUGE/.test(descriptor.type))
    return new Map(
      wanted.flatMap(({ descriptor, dataPoints }) => {
        return dataPoints.map(({ attributes, value }) => [
          seriesName(descriptor.name, attributes),
          value,
        ])
      }),
    )
  }
  return { meter: (scope = 'gyre') => provider.getMeter(scope), collect }
}

const withoutZeros = (series) => Object.fromEntries([...series].filter(([, value]) => value !== 0))

t.test('the gauges of the SDK equal those of /metrics while problems come and go', (t) => {
  let isBroken = true
  class Reminder extends Entity {
    state = {}
    arm() {
      this.setAlarm(Date.now())
    }
    alarm() {
      if (isBroken) throw new Error('the mail server is down')
    }
  }
  return withType(t, Reminder, async ({ world, clusters, types, jobs }) => {
    const sdk = startSdk()
    const stops = clusters.map((cluster) => meterCluster(cluster, sdk.meter(cluster.id)))
    const compare = async (situation) => {
      const all = []
      for (const cluster of clusters) {
        const exported = withoutZeros(await sdk.collect({ scope: cluster.id, onlyGauges: true }))
        t.same(exported, withoutZeros(await scrape(cluster, 'gauge')), situation)
        all.push(Object.keys(exported).join())
      }
      return all[0]
    }
    await jobs.get('ann').arm()
    await world.sleep(60_000)
    t.match(await compare('a failing alarm'), 'ALARMS_FAILING')
    isBroken = false
    await world.sleep(300_000)
    t.notMatch(await compare('a repaired alarm'), 'ALARMS_FAILING')
    await Promise.all(types.map((type) => type.close()))
    t.notMatch(await compare('a closed type'), 'type=jobs')
    await clusters[0].leave()
    t.equal(await compare('a member that has left'), '')
    stops[1]()
    t.same(withoutZeros(await sdk.collect({ scope: 'node-1', onlyGauges: true })), {})
  })
})

t.test('a service with 200 methods is told how to keep all of its figures', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const [cluster] = await world.joinAll()
    class Wide extends Entity {
      state = {}
    }
    const methods = Array.from({ length: 8 }, (_, i) => `method${i}`)
    for (const method of methods) Wide.prototype[method] = () => {}
    for (let i = 0; i < 25; i++) {
      const options = { store: world.node(0).store.entities, ring: { slots: 1 } }
      const type = world.node(0).run(() => entities(cluster, `type${i}`, Wide, options))
      for (const method of methods) await type.get('a')[method]()
    }
    const countComplete = async (views) => {
      const sdk = startSdk(views)
      meterCluster(cluster, sdk.meter())
      await sdk.collect()
      const names = [...(await sdk.collect()).keys()]
      return names.filter((name) => /le=\+Inf.*method=method/.test(name)).length
    }
    t.equal(await countComplete(), 124)
    const [{ args }, ...others] = warnings()
    t.same(others, [])
    const [, limit] = /instrumentName: 'gyre\.\*', aggregationCardinalityLimit: (\d+)/.exec(args[0])
    t.equal(
      await countComplete([
        { instrumentName: 'gyre.*', aggregationCardinalityLimit: Number(limit) },
      ]),
      200,
    )
  })
})
