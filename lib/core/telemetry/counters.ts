const NO_EVENTS = {
  datagramsSent: 0,
  bytesSent: 0,
  datagramsReceived: 0,
  bytesReceived: 0,
  probes: 0,
  /** Dropped whole: not a well-formed packet, over 65,507 bytes, or more than 127 updates. */
  droppedMalformed: 0,
  /** Dropped whole: of another cluster name or wire version. */
  droppedLabel: 0,
  /** Dropped whole: our own id as its sender. */
  droppedReflected: 0,
  /** Pings that name another member, dropped whole; ping-reqs for this node or an unknown member. */
  droppedTarget: 0,
  /** Ping-reqs not relayed: from an unknown member, or while too many are relayed already. */
  droppedRelay: 0,
  /** Acks and nacks that match no pending probe: late, duplicate or forged. */
  staleAnswers: 0,
  /** Users' messages whose sender is not a live member. */
  droppedMessages: 0,
  /** Updates refused alone: an id, endpoint or metadata out of bounds. */
  refusedBounds: 0,
  /** Updates refused alone: an incarnation more than a day ahead of our clock. */
  refusedIncarnation: 0,
  /** Updates refused alone: the table is full (`membersMax`). */
  refusedFull: 0,
  /** Updates refused alone: without a valid signature of the member that they are about. */
  refusedSignature: 0,
  /** Probes that still had no answer when the relays' time was over. */
  probesFailed: 0,
  /** Probes that were answered over a relay or a stream, not directly. */
  probesRelayed: 0,
  /** Probes of this node that failed, and raised or confirmed a suspicion. */
  accusations: 0,
  /** Accusations of this node that it refuted. */
  refutations: 0,
  /** Members that this node itself declared faulty. */
  verdicts: 0,
  syncsOpened: 0,
  syncsAnswered: 0,
  /** Streams from others whose first message cannot be read, or is of a later wire version. */
  streamsUnread: 0,
  /** Watched streams that ended without a goodbye. */
  resets: 0,
  /** Late ticks and delays of the event loop, by more than a tenth of `probeTimeoutMs`. */
  lateTicks: 0,
}

/**
 * Counts of events since the start, which only rise. Bad input from the
 * network is never logged, only counted here, by reason.
 */
export type Counters = typeof NO_EVENTS

export function createCounters(): Counters {
  return { ...NO_EVENTS }
}
