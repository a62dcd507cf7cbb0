import {
  type Context,
  type Link,
  type Meter,
  type Observable,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  SpanStatusCode,
  context,
  metrics,
  propagation,
  trace,
} from '@opentelemetry/api'
import type { Cluster, TracedCall, Tracing } from '../index.js'
import { FAMILIES, type Family } from '../observe/index.js'
import { errorMessage } from '../base/error.js'

/**
 * Registers a member's metrics with an OpenTelemetry meter. They are the same metrics as at
 * `/metrics`, and a Prometheus exporter gives them the same names. Returns a function that
 * unregisters them.
 *
 * @example
 * const stop = meterCluster(cluster)
 */
export function meterCluster(
  cluster: Cluster,
  meter: Meter = metrics.getMeter('gyre'),
): () => void {
  const instruments = new Map<string, Observable>()
  for (const family of FAMILIES) {
    for (const name of namesOf(family)) instruments.set(name, instrumentOf(meter, family, name))
  }
  const observables = [...instruments.values()]
  const observe: Parameters<Meter['addBatchObservableCallback']>[0] = (result) => {
    for (const { name, samples } of FAMILIES) {
      for (const { metricName = name, value, labels } of samples(cluster)) {
        const attributes = { cluster: cluster.name, ...labels }
        result.observe(instruments.get(metricName) as Observable, value, attributes)
      }
    }
  }
  meter.addBatchObservableCallback(observe, observables)
  return () => meter.removeBatchObservableCallback(observe, observables)
}

/**
 * Returns the instrument names for a metric. OpenTelemetry has no instrument for pre-aggregated
 * histograms, so a histogram's buckets, sum and count are exported separately.
 */
function namesOf({ name, type }: Family): string[] {
  return type === 'histogram' ? ['_bucket', '_sum', '_count'].map((part) => name + part) : [name]
}

function instrumentOf(meter: Meter, { type, help: description }: Family, name: string): Observable {
  const dotted = name.replace(/^gyre_/, 'gyre.').replace(/_total$/, '')
  // Histogram components use up-down counters, because a Prometheus exporter would append `_total`
  // to the name of a monotonic counter.
  if (type === 'histogram') return meter.createObservableUpDownCounter(dotted, { description })
  if (type === 'gauge') return meter.createObservableGauge(dotted, { description })
  return meter.createObservableCounter(dotted, { description })
}

/**
 * Maximum length of a trace context. Longer contexts are ignored, because input from peers is not
 * trusted. The W3C specification allows 8,192 bytes of baggage, and URL encoding can triple that
 * size.
 */
const MAX_CONTEXT_LENGTH = 32_768

/**
 * Creates an OpenTelemetry span for each request, query and reliable message between members, for
 * each request that a ring forwards, and for each call, commit, message, task and alarm of an entity. The handler's span is a child of the caller's span, even
 * on another member. This has no effect unless an OpenTelemetry SDK is installed.
 *
 * @example
 * const cluster = await joinCluster({ seeds, tracing: traceMessages() })
 */
export function traceMessages(): Tracing {
  const tracer = trace.getTracer('gyre')
  const inSpan = async <T>(
    kind: SpanKind,
    { topic, kind: what, peer, work: stored }: TracedCall,
    parent: Context,
    work: () => Promise<T>,
    links: Link[] = [],
  ): Promise<T> => {
    const attributes = { 'rpc.system.name': 'gyre', 'rpc.method': topic, 'gyre.member': peer }
    const span = tracer.startSpan(`${stored ?? what} ${topic}`, { kind, attributes, links }, parent)
    // A second reaction to the promise would keep V8 from finding the callers for an error's stack.
    try {
      return await context.with(trace.setSpan(parent, span), work)
    } catch (error) {
      ignoringErrors(() => recordFailure(span, error))
      throw error
    } finally {
      ignoringErrors(() => span.end())
    }
  }
  return {
    outgoing(about, call) {
      return inSpan(SpanKind.CLIENT, about, context.active(), () => {
        const carrier: Record<string, string> = {}
        propagation.inject(context.active(), carrier)
        const text = new URLSearchParams(carrier).toString()
        if (text.length <= MAX_CONTEXT_LENGTH) return call(text)
        // The context is too long, so drop the baggage. The spans remain linked without it.
        delete carrier.baggage
        return call(new URLSearchParams(carrier).toString())
      })
    },
    incoming(about, text, handle) {
      const kind = about.work ? SpanKind.CONSUMER : SpanKind.SERVER
      return inSpan(kind, about, parseContext(text), handle)
    },
    linked(about, text, handle) {
      const origin = trace.getSpanContext(parseContext(text))
      return inSpan(SpanKind.CONSUMER, about, ROOT_CONTEXT, handle, origin && [{ context: origin }])
    },
  }
}

function parseContext(text: string): Context {
  const carrier =
    text.length > MAX_CONTEXT_LENGTH ? {} : Object.fromEntries(new URLSearchParams(text))
  return propagation.extract(ROOT_CONTEXT, carrier)
}

/** An error in the trace exporter must not affect the delivery of the message. */
function ignoringErrors(record: () => void): void {
  try {
    record()
  } catch {
    // The span is lost.
  }
}

function recordFailure(span: Span, error: unknown): void {
  const message = errorMessage(error)
  span.recordException(error instanceof Error ? error : message)
  span.setStatus({ code: SpanStatusCode.ERROR, message })
}
