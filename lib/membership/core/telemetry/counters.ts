const NO_EVENTS = {
  datagramsSent: 0,
  bytesSent: 0,
  datagramsReceived: 0,
  bytesReceived: 0,
  probes: 0,
  /**
   * Packets dropped because they were malformed, larger than 65,507 bytes, or had more than 127
   * updates.
   */
  droppedMalformed: 0,
  /** Packets dropped because they had a different cluster name or wire protocol version. */
  droppedLabel: 0,
  /** Packets dropped because their sender had this member's own id. */
  droppedReflected: 0,
  /**
   * Packets dropped because they were addressed to another member, and ping-reqs whose target was
   * this member or an unknown member.
   */
  droppedTarget: 0,
  /**
   * Ping-reqs dropped because their sender was unknown or too many relayed probes were in flight.
   */
  droppedRelay: 0,
  /** Acks and nacks that matched no pending probe because they were late, duplicated or forged. */
  staleAnswers: 0,
  /**
   * Application messages dropped because the sender was not a live member or they were addressed to
   * another process.
   */
  droppedMessages: 0,
  /** Updates rejected because of an invalid id, endpoint or metadata. */
  refusedBounds: 0,
  /** Updates rejected because their incarnation was more than a day ahead of the local clock. */
  refusedIncarnation: 0,
  /** Updates rejected because the member table was full (see `membersMax`). */
  refusedFull: 0,
  /** Updates rejected because they lacked a valid signature from the member that they describe. */
  refusedSignature: 0,
  /** Probes that received no ack, either directly or via a relay. */
  probesFailed: 0,
  /** Probes that succeeded only via a relay or over TCP. */
  probesRelayed: 0,
  /** Failed probes that made this member raise or confirm a suspicion. */
  accusations: 0,
  /** Accusations against this member that it has refuted. */
  refutations: 0,
  /** Number of times that this member declared another member faulty. */
  verdicts: 0,
  syncsOpened: 0,
  syncsAnswered: 0,
  /**
   * Incoming TCP connections whose first message was malformed or used a newer wire protocol
   * version.
   */
  streamsUnread: 0,
  /** Idle crash detection connections that closed unexpectedly. */
  resets: 0,
  /** Ticks and event loop iterations that were late by more than a tenth of `probeTimeoutMs`. */
  lateTicks: 0,
}

/**
 * Cumulative event counts since the engine started. Invalid network input is counted here by
 * reason, and is never logged.
 */
export type Counters = typeof NO_EVENTS

export function createCounters(): Counters {
  return { ...NO_EVENTS }
}
