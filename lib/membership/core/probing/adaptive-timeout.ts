import type { EngineOptions } from '../options/protocol-options.js'

// The timeout for direct pings adapts to recent round-trip times. Each node tracks only a decaying
// maximum of those times, in units of 1/256 ms.

/** The adaptive timeout is at least a third of `probeTimeoutMs`. */
const MIN_TIMEOUT_DIVISOR = 3
/** The adaptive timeout is three times the longest recent round trip. */
const RTT_MULTIPLIER = 3
const RTT_SCALE = 256

/** Returns the round-trip estimate to use before the first measurement. */
export function initialMaxRtt({ probeTimeoutMs }: EngineOptions): number {
  return Math.ceil(probeTimeoutMs) * RTT_SCALE
}

/**
 * Updates the maximum round-trip time with a new measurement. The previous maximum decays by 1/32
 * each time.
 */
export function nextMaxRtt(maxRtt: number, rttMs: number): number {
  return Math.max(Math.ceil(rttMs) * RTT_SCALE, maxRtt - (maxRtt >> 5))
}

/**
 * Returns the timeout for a direct ping. After a refused connection and in a large outage, the
 * failure detector uses the minimum timeout, because other processes are likely to be dead too.
 */
export function pingTimeoutMs(
  { probeTimeoutMs, adaptiveTimeout }: EngineOptions,
  maxRtt: number,
  expectsFailure: boolean,
): number {
  if (!adaptiveTimeout) return probeTimeoutMs
  const minMs = Math.ceil(probeTimeoutMs / MIN_TIMEOUT_DIVISOR)
  if (expectsFailure) return minMs
  return Math.min(probeTimeoutMs, Math.max(minMs, Math.ceil((RTT_MULTIPLIER * maxRtt) / RTT_SCALE)))
}
