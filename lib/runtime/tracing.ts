/** A message between two members, as a trace names it. */
export interface TracedCall {
  readonly topic: string
  readonly kind: 'request' | 'send' | 'query'
  /** The other member's id. */
  readonly peer: string
}

/**
 * Follows messages from member to member: the option `tracing`. `traceMessages` of `gyre/opentelemetry` makes
 * one.
 */
export interface Tracing {
  /** Runs `call`, which sends a message with this text as its context. */
  outgoing<T>(about: TracedCall, call: (context: string) => Promise<T>): Promise<T>
  /** Runs the handler of a message, within the context that came with it; empty: there is none. */
  incoming<T>(about: TracedCall, context: string, handle: () => Promise<T>): Promise<T>
}
