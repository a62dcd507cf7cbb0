import type { ProtocolOptions } from '../options/protocol-options.js'

// The time-out of direct pings adapts to the round trips of late. A node keeps only the longest recent one,
// in 1/256 ms.

/** The adaptive time-out is at least a third of `probeTimeoutMs`. */
const MIN_TIMEOUT_DIVISOR = 3
/** The adaptive time-out is three times the longest recent round trip. */
const RTT_MULTIPLIER = 3
const RTT_SCALE = 256

/** The longest round trip before any was measured. */
export function initialMaxRtt({ probeTimeoutMs }: ProtocolOptions): number {
  return Math.ceil(probeTimeoutMs) * RTT_SCALE
}

/** The longest one after another measurement: it shrinks by 1/32 each time. */
export function nextMaxRtt(maxRtt: number, rttMs: number): number {
  return Math.max(Math.ceil(rttMs) * RTT_SCALE, maxRtt - (maxRtt >> 5))
}

/** `hurried`: the target's host is expected to refuse a stream, so it is not us who are slow. */
export function pingTimeoutMs(
  { probeTimeoutMs, adaptiveTimeout }: ProtocolOptions,
  maxRtt: number,
  isFastMode: boolean,
): number {
  if (!adaptiveTimeout) return probeTimeoutMs
  const minMs = Math.ceil(probeTimeoutMs / MIN_TIMEOUT_DIVISOR)
  if (isFastMode) return minMs
  return Math.min(probeTimeoutMs, Math.max(minMs, Math.ceil((RTT_MULTIPLIER * maxRtt) / RTT_SCALE)))
}
