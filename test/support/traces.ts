import { ROOT_CONTEXT, context, propagation, trace } from '@opentelemetry/api'
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks'
import {
  CompositePropagator,
  W3CBaggagePropagator,
  W3CTraceContextPropagator,
} from '@opentelemetry/core'
import { TracerProvider } from '@opentelemetry/sdk-trace'

/** Registers the SDK's tracing with its defaults until `t` ends. Returns the list of finished spans. */
export function startTracing(t) {
  const spans = []
  const processor = {
    onStart() {},
    onEnd: (span) => spans.push(span),
    async forceFlush() {},
    async shutdown() {},
  }
  const propagators = [new W3CTraceContextPropagator(), new W3CBaggagePropagator()]
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable())
  propagation.setGlobalPropagator(new CompositePropagator({ propagators }))
  trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [processor] }))

  t.teardown(() => [context, propagation, trace].forEach((api) => api.disable()))
  return spans
}

/** Returns the active trace, and the user that its baggage names. */
export const currentTrace = () => ({
  traceId: trace.getActiveSpan()?.spanContext().traceId,
  user: propagation.getActiveBaggage()?.getEntry('user')?.value,
})

/** Runs `work` in a new trace whose baggage names a user, and returns the id of the trace. */
export function asUser(value, work) {
  const root = propagation.setBaggage(ROOT_CONTEXT, propagation.createBaggage({ user: { value } }))
  return trace.getTracer('test').startActiveSpan('request', {}, root, async (span) => {
    await work()
    span.end()
    return span.spanContext().traceId
  })
}
