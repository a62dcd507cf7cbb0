/** The engine's timers. Each value is an index into the `Timers` array of deadlines. */
export const TIMER = {
  /** When the current stage of the probe times out, or Infinity if no probe is in flight. */
  probeStage: 0,
  /** When the next probe starts. */
  nextProbe: 1,
  /** When the next nack is due or the next relayed probe expires. */
  relayed: 2,
  /** When the next suspicion expires. */
  suspicion: 3,
  /** When the next gossip round is due. */
  gossip: 4,
  /** When to try reconnecting to a faulty member. */
  reconnect: 5,
  /** When to scan for expired tombstones. */
  forget: 6,
  /**
   * The time at which the next call to `tick` is expected. It is used to measure how late that call
   * is.
   */
  expectedTick: 7,
  /**
   * No member is declared faulty before this time. The value is −Infinity if there is no such
   * restriction.
   */
  verdicts: 8,
  /**
   * When another process took over our id and stopped this engine, or Infinity if that has not
   * happened.
   */
  superseded: 9,
  /** When to send a suspect one last reminder, shortly before the suspicion expires. */
  lastCall: 10,
  /**
   * When to ping another process that reportedly uses our id, or to stop waiting for its response.
   * The value is Infinity if there is no id conflict.
   */
  rival: 11,
} as const

/**
 * The engine's absolute deadlines in milliseconds, indexed by `TIMER`. Infinity means that a timer
 * is not set. The deadlines are stored in one typed array because all of them are read after every
 * input, and because V8 would allocate memory each time a double was written to an object field.
 */
export type Timers = Float64Array

export function createTimers(): Timers {
  const timers = new Float64Array(Object.keys(TIMER).length).fill(Infinity)
  timers[TIMER.verdicts] = -Infinity
  return timers
}

/** Returns the time at which a running engine next has work to do. */
export function nextDeadline(timers: Timers, now: number): number {
  // If our local health score worsens during a probe, the longer timeouts can make the probe
  // outlast its period. The next probe then waits for the current probe to finish.
  const probeAt =
    timers[TIMER.probeStage] === Infinity ? timers[TIMER.nextProbe] : timers[TIMER.probeStage]
  const verdictAt = Math.max(timers[TIMER.suspicion], timers[TIMER.verdicts])
  // A suspect's last reminder may already be overdue, because a confirmation can shorten the
  // suspicion timeout at any time.
  const callAt = Math.max(timers[TIMER.lastCall], now)
  const probing = Math.min(probeAt, timers[TIMER.relayed], verdictAt, callAt)
  const spreading = Math.min(timers[TIMER.gossip], timers[TIMER.reconnect], timers[TIMER.forget])
  return Math.min(probing, spreading, timers[TIMER.rival])
}
