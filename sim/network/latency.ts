/** The distribution of a packet's one-way latency, in milliseconds. */
export type Latency =
  | { readonly kind: 'constant'; readonly ms: number }
  | { readonly kind: 'uniform'; readonly minMs: number; readonly maxMs: number }
  /** A fixed delay of `minMs` plus an exponentially distributed delay with the mean `meanMs`. */
  | { readonly kind: 'exponential'; readonly minMs: number; readonly meanMs: number }
  /**
   * A log-normal distribution with the median `medianMs`. `sigma` is the standard deviation of the
   * logarithm.
   */
  | { readonly kind: 'lognormal'; readonly medianMs: number; readonly sigma: number }

/** The default latency of 0.5 to 1 ms, which is typical of two machines in the same data centre. */
export const SITE_LATENCY: Latency = { kind: 'uniform', minMs: 0.5, maxMs: 1 }

/** Samples a latency in whole microseconds, given two uniform random numbers in [0, 1). */
export function latencyUs(latency: Latency, first: number, second: number): number {
  return Math.round(1_000 * latencyMs(latency, first, second))
}

function latencyMs(latency: Latency, first: number, second: number): number {
  switch (latency.kind) {
    case 'constant':
      return latency.ms
    case 'uniform':
      return latency.minMs + first * (latency.maxMs - latency.minMs)
    case 'exponential':
      return latency.minMs - latency.meanMs * Math.log(1 - first)
    case 'lognormal':
      return latency.medianMs * Math.exp(latency.sigma * normal(first, second))
  }
}

/** Converts two uniform random numbers into a standard normal one (the Box-Muller transform). */
function normal(first: number, second: number): number {
  return Math.sqrt(-2 * Math.log(1 - first)) * Math.cos(2 * Math.PI * second)
}
