import { context, propagation, type TextMapPropagator, trace } from '@opentelemetry/api'
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks'
import {
  CompositePropagator,
  W3CBaggagePropagator,
  W3CTraceContextPropagator,
} from '@opentelemetry/core'
import {
  AggregationTemporality,
  InMemoryMetricExporter,
  MeterProvider,
  PeriodicExportingMetricReader,
} from '@opentelemetry/sdk-metrics'
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace'
import t from 'tap'
import { Entity, EntityTask, entities, memoryStore } from '../../../lib/entities/index.js'
import { observe } from '../../../lib/observe/index.js'
import { meterCluster, traceMessages } from '../../../lib/observe/opentelemetry/index.js'
import { cluster } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'

const vendor: TextMapPropagator & { baggage: string | undefined } = {
  baggage: undefined,
  inject: (_context, carrier, setter) => {
    if (vendor.baggage !== undefined) setter.set(carrier, 'baggage', vendor.baggage)
  },
  extract: (current) => current,
  fields: () => ['baggage'],
}
const propagators = [new W3CTraceContextPropagator(), new W3CBaggagePropagator(), vendor]
const spans = new InMemorySpanExporter()
context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable())
propagation.setGlobalPropagator(new CompositePropagator({ propagators }))
trace.setGlobalTracerProvider(
  new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter: spans })] }),
)

t.test('a request produces a single trace across all members that it passes through', async (t) => {
  const all = await cluster(t, 3, { keys: undefined, tracing: traceMessages() })
  const rings = all.map((one) => one.ring('jobs', { slots: 64 }))
  await Promise.all(rings.map((ring) => ring.settled()))
  for (const [i, ring] of rings.entries()) {
    // Each owner sends a nested request to the next member.
    ring.handle('do', () => all[i].request(all[(i + 1) % 3].id, 'help', Buffer.of()))
    all[i].handle('help', () => Buffer.from(all[i].id))
  }
  const key = Array.from({ length: 100 }, (_, i) => i).find(
    (i) => rings[0].owner(i)?.member.id === 'm1',
  ) as number
  const tracer = trace.getTracer('test')
  await tracer.startActiveSpan('click', async (span) => {
    t.equal(String(await rings[0].forward('do', key, Buffer.of())), 'm2')
    span.end()
  })
  const told = spans.getFinishedSpans()
  t.equal(new Set(told.map((span) => span.spanContext().traceId)).size, 1)
  const nameOf = new Map(told.map((span) => [span.spanContext().spanId, span.name]))
  const lines = told.map(({ name, kind, attributes, parentSpanContext }) => {
    return `${nameOf.get(parentSpanContext?.spanId ?? '')} → ${name} (${kind}) ${attributes['gyre.member']}`
  })
  t.same(lines.toReversed(), [
    'undefined → click (0) undefined',
    'click → request route:jobs:do (2) m1',
    'request route:jobs:do → request route:jobs:do (1) m0',
    'request route:jobs:do → request help (2) m2',
    'request help → request help (1) m1',
  ])

  spans.reset()
  all[2].handle('bad', () => {
    throw new Error('no')
  })
  all[2].on('fault', () => {})
  await t.rejects(all[0].request('m2', 'bad', Buffer.of()))
  t.same(
    spans.getFinishedSpans().map(({ status }) => status.code),
    [2, 2],
  )

  spans.reset()
  const tracing = traceMessages()
  const about = { topic: 'x', kind: 'send', peer: 'liar' } as const
  for (const junk of ['traceparent=1', 'x'.repeat(40_000), '&=&%%%']) {
    t.equal(await tracing.incoming(about, junk, async () => 5), 5)
  }
  // The socket may be read in the context of an unrelated request, whose span must not become the
  // parent.
  await tracer.startActiveSpan('other', (span) => {
    return tracing.incoming(about, '', async () => 5).finally(() => span.end())
  })
  t.ok(spans.getFinishedSpans().every((span) => span.parentSpanContext === undefined))

  spans.reset()
  const nothing = Object.create(null)
  const thrown = await tracing.incoming(about, '', () => Promise.reject(nothing)).catch((e) => e)
  t.equal(thrown, nothing)
  await new Promise(setImmediate)
  t.match(spans.getFinishedSpans(), [
    { status: { message: 'unknown error (the thrown value cannot be converted to a string)' } },
  ])
})

t.test('the stack of an error names the callers of a traced call', async (t) => {
  class Stock extends Entity {
    state = {}
    reserve() {
      throw new Error('sold out')
    }
  }
  const [member] = await cluster(t, 1, { keys: undefined, tracing: traceMessages() })
  const stock = entities(member, 'stock', Stock, { store: memoryStore() })
  async function checkoutHandler() {
    await stock.get('tea').reserve()
  }
  const error = await checkoutHandler().catch((thrown) => thrown)
  t.match(error.stack, /Stock\.reserve[^]*at async checkoutHandler/)
})

t.test('a task continues the trace of its call, and an alarm links to it', async (t) => {
  class Device extends Entity {
    state = {}
    alert = new EntityTask(
      this,
      'alert',
      ({ self }: any) => self.note(),
      () => {},
    )
    check() {
      this.alert.start()
      this.setAlarm(0)
    }
    note() {}
    alarm() {}
  }
  const [member] = await cluster(t, 1, { keys: undefined, tracing: traceMessages() })
  spans.reset()
  await entities(member, 'devices', Device, { store: memoryStore() }).get('d1').check()
  const named = (name: string) => spans.getFinishedSpans().find((span) => span.name === name)
  const names = [
    'request devices.check',
    'task devices.alert',
    'request devices.note',
    'callback devices.alert.onEnd',
    'alarm devices.alarm',
  ]
  await until(() => names.every(named))
  const [root, ...others] = names.map((name) => named(name)!.spanContext().traceId)
  t.same(
    others.map((id) => id === root),
    [true, true, true, false],
  )
  t.match(named('alarm devices.alarm')?.links, [{ context: { traceId: root } }])
})

t.test('baggage is propagated with the trace unless it is too large', async (t) => {
  const tracing = traceMessages()
  const about = { topic: 'x', kind: 'send', peer: 'b' } as const
  const of = (entries: number, value: string): string => {
    const all = Array.from({ length: entries }, (_, i) => [`key${i}`, { value }])
    const baggage = propagation.createBaggage(Object.fromEntries(all))
    let text = ''
    void context.with(propagation.setBaggage(context.active(), baggage), () => {
      return tracing.outgoing(about, async (sent) => void (text = sent))
    })
    return text
  }
  t.match(
    of(40, 'п'.repeat(30)),
    /^traceparent=.*baggage=/,
    'baggage of about 8,000 bytes is propagated',
  )
  // The W3C propagator limits the size of baggage itself, but other propagators may not.
  vendor.baggage = 'x'.repeat(40_000)
  t.match(of(1, 'x'), /^traceparent=[0-9a-f-]+$/)
  vendor.baggage = undefined
})

t.test('OpenTelemetry exports the same metrics as Prometheus', async (t) => {
  const [one] = await cluster(t, 2, { keys: undefined })
  await one.ring('jobs', { slots: 16 }).settled()
  const exporter = new InMemoryMetricExporter(AggregationTemporality.CUMULATIVE)
  const reader = new PeriodicExportingMetricReader({ exporter, exportIntervalMillis: 1e9 })
  const provider = new MeterProvider({ readers: [reader] })
  t.teardown(() => provider.shutdown())
  one.addStatus(() => ({ adapter: 'entities', name: 'carts', gauges: { active: 3 } }))
  const stop = meterCluster(one, provider.getMeter('gyre'))
  await reader.forceFlush()
  const [{ scopeMetrics }] = exporter.getMetrics()
  const told = new Map(
    scopeMetrics[0].metrics.map(({ descriptor, dataPoints }) => [descriptor.name, dataPoints]),
  )
  t.match(told.get('gyre.ring_slots'), [
    { value: 16, attributes: { cluster: 'gyre', ring: 'jobs' } },
  ])
  t.match(told.get('gyre.entities_active'), [{ value: 3, attributes: { type: 'carts' } }])
  t.ok(told.has('gyre.datagrams_sent') && told.has('gyre.round_trip_seconds_bucket'))
  const observer = observe(one)
  const answer = await fetch(`${await observer.listen()}metrics`)
  const names = [...(await answer.text()).matchAll(/^(gyre_\w+)\{/gm)].map(([, name]) => name)
  await observer.close()
  for (const name of new Set(names)) {
    t.ok(told.has(name.replace('gyre_', 'gyre.').replace(/_total$/, '')), name)
  }
  stop()
  exporter.reset()
  await one.ring('late', { slots: 16 }).settled()
  await reader.forceFlush()
  t.notMatch(JSON.stringify(exporter.getMetrics()), /late"/)
})
