import {
  type Context,
  type Link,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  SpanStatusCode,
  context,
  createContextKey,
  propagation,
  trace,
} from '@opentelemetry/api'
import { attempt } from '../../base/attempt.js'
import type { TracedCall, Tracing } from '../../index.js'
import { errorMessage } from '../../base/error.js'

/**
 * Maximum length of a trace context. Longer contexts are ignored, because input from peers is not
 * trusted. The W3C specification allows 8,192 bytes of baggage, and URL encoding can triple that
 * size.
 */
const MAX_CONTEXT_LENGTH = 32_768

/** A chain of messages and tasks continues in a new trace after this many steps. */
const MAX_STEPS = 32
/**
 * The number of messages and tasks that have led to the current span. A callback raises it to the
 * maximum, because the next job that a callback starts often belongs to another user.
 */
const STEPS = createContextKey('gyre steps')
const STEPS_FIELD = 'gyre-steps'

/**
 * Creates an OpenTelemetry span for each request, query and message with `reliable: true` between members, for
 * each request that a ring forwards, and for each call, commit, message, task and alarm of an
 * entity. The handler's span is a child of the caller's span, even on another member. A new, linked
 * trace without baggage starts for an alarm, for work that a callback starts, and when a chain of
 * steps grows long. Tracing requires an OpenTelemetry SDK.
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
      // An error in the trace exporter must not affect the delivery of the message.
      attempt(() => recordFailure(span, error))
      throw error
    } finally {
      attempt(() => span.end())
    }
  }
  const linked: NonNullable<Tracing['linked']> = (about, text, handle) => {
    const origin = trace.getSpanContext(extract(text))
    return inSpan(SpanKind.CONSUMER, about, ROOT_CONTEXT, handle, origin && [{ context: origin }])
  }
  return {
    outgoing(about, call) {
      return inSpan(SpanKind.CLIENT, about, context.active(), () => {
        return call(inject(context.active(), about.maxContextLength ?? MAX_CONTEXT_LENGTH))
      })
    },
    incoming(about, text, handle) {
      let parent = extract(text)
      if (about.work === 'callback') parent = parent.setValue(STEPS, MAX_STEPS)
      else if (about.kind === 'send') {
        if (stepsOf(parent) >= MAX_STEPS) return linked(about, text, handle)
        parent = parent.setValue(STEPS, stepsOf(parent) + 1)
      }
      return inSpan(about.work ? SpanKind.CONSUMER : SpanKind.SERVER, about, parent, handle)
    },
    linked,
  }
}

function stepsOf(active: Context): number {
  return (active.getValue(STEPS) as number | undefined) ?? 0
}

/** Serialises a context. The longest fields, such as baggage, are dropped until the text fits. */
function inject(active: Context, maxLength: number): string {
  const carrier: Record<string, string> = {}
  propagation.inject(active, carrier)
  const fields = Object.entries(carrier)
  if (stepsOf(active) > 0 && fields.length > 0) fields.push([STEPS_FIELD, String(stepsOf(active))])
  for (;;) {
    const text = new URLSearchParams(fields).toString()
    if (text.length <= maxLength) return text
    const lengths = fields.map(([, value]) => String(value).length)
    fields.splice(lengths.indexOf(Math.max(...lengths)), 1)
  }
}

function extract(text: string): Context {
  const carrier =
    text.length > MAX_CONTEXT_LENGTH ? {} : Object.fromEntries(new URLSearchParams(text))
  const extracted = propagation.extract(ROOT_CONTEXT, carrier)
  const steps = Number(carrier[STEPS_FIELD])
  return steps > 0 ? extracted.setValue(STEPS, steps) : extracted
}

function recordFailure(span: Span, error: unknown): void {
  const message = errorMessage(error)
  span.recordException(error instanceof Error ? error : message)
  span.setStatus({ code: SpanStatusCode.ERROR, message })
}
