/** Describes a message between two members for a trace span. */
export interface TracedCall {
  readonly topic: string
  readonly kind: 'request' | 'send' | 'query'
  /** The id of the other member. */
  readonly peer: string
  /** Present if an entity's stored work is running. `peer` is then this member. */
  readonly work?: 'task' | 'callback' | 'alarm' | undefined
  /** Present if the context will be stored with an entity. A longer context is not stored. */
  readonly maxContextLength?: number | undefined
}

/**
 * Hooks for the `tracing` option, which propagate a trace context between members. `traceMessages`
 * from `gyre/opentelemetry` provides an implementation.
 */
export interface Tracing {
  /**
   * Wraps the sending of a message. The implementation must invoke `call` with the serialised trace
   * context.
   */
  outgoing<T>(about: TracedCall, call: (context: string) => Promise<T>): Promise<T>
  /**
   * Wraps the handling of a message. `context` is the serialised trace context from the sender, or
   * an empty string if there is none.
   */
  incoming<T>(about: TracedCall, context: string, handle: () => Promise<T>): Promise<T>
  /**
   * Like `incoming`, but starts a new trace with a link to `context`. It wraps alarms, and tasks that
   * run more than a minute after their start. Without this hook, `incoming` receives an empty context.
   */
  linked?<T>(about: TracedCall, context: string, handle: () => Promise<T>): Promise<T>
}
