/** The deadlines of a node, by their index in the timers. */
export const TIMER = {
  /** The pending stage of the probe ends; Infinity while there is none. */
  probeStage: 0,
  /** The next probe starts. */
  nextProbe: 1,
  /** A nack is due, or a relayed probe ends. */
  relayed: 2,
  /** A suspicion ends. */
  suspicion: 3,
  /** A round of gossip. */
  gossip: 4,
  /** A faulty member is tried again. */
  reconnect: 5,
  /** Tombstones are looked through. */
  forget: 6,
  /** The deadline that the last input returned: how late a tick comes is measured against it. */
  expectedTick: 7,
  /** Time before which no member is declared faulty; −Infinity: there is no such limit. */
  verdicts: 8,
  /** Time at which another process took our id, and this node stopped; Infinity: none has. */
  superseded: 9,
  /** A suspect is told once more that it is accused, shortly before its suspicion ends. */
  lastCall: 10,
  /** A process that is said to have our id is asked, or has not answered; Infinity: there is none. */
  rival: 11,
} as const

/**
 * The deadlines of a node, absolute, in milliseconds, indexed by `DUE`; Infinity: none. They are in one
 * small array, because all are read after each input, and because V8 boxes a field that holds a double:
 * each write would allocate.
 */
export type Timers = Float64Array

export function createTimers(): Timers {
  const timers = new Float64Array(Object.keys(TIMER).length).fill(Infinity)
  timers[TIMER.verdicts] = -Infinity
  return timers
}

/** Returns when a running node has something to do next. */
export function nextDeadline(timers: Timers, now: number): number {
  // A probe outlasts its period if our health got worse meanwhile: then the next one waits for it.
  const probeAt =
    timers[TIMER.probeStage] === Infinity ? timers[TIMER.nextProbe] : timers[TIMER.probeStage]
  const verdictAt = Math.max(timers[TIMER.suspicion], timers[TIMER.verdicts])
  // It may have been due before: a confirmation can end a suspicion at any time.
  const callAt = Math.max(timers[TIMER.lastCall], now)
  const probing = Math.min(probeAt, timers[TIMER.relayed], verdictAt, callAt)
  const spreading = Math.min(timers[TIMER.gossip], timers[TIMER.reconnect], timers[TIMER.forget])
  return Math.min(probing, spreading, timers[TIMER.rival])
}
