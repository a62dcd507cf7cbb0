/**
 * `gyre/core` provides the membership protocol on its own, without a clock, timers, sockets or a
 * source of randomness. To embed it, create a `SwimNode` and implement `Outbox`.
 */
export type { Counters } from './telemetry/counters.js'
export type { Endpoint } from '../../base/endpoint.js'
export type { ToldView } from './packet-handler.js'
export {
  ENDPOINT_BYTES_MAX,
  endpointOf,
  parseEndpoint,
  readEndpoint,
  splitEndpoint,
  writeEndpoint,
} from '../../base/endpoint.js'
export { CONNECT_PART, EVIDENCE, REFUSED, UNHEARD, type Evidence } from './suspicion/evidence.js'
export type { KnownView } from './membership/membership.js'
export type { Inside, ProbeView, SuspicionView } from './telemetry/engine-views.js'
export { Histogram, type HistogramView } from './telemetry/histogram.js'
export {
  ProtocolEventLog,
  /** @deprecated Use `ProtocolEventLog`. */
  ProtocolEventLog as Journal,
  NOTES,
  type Note,
  type NoteName,
} from './telemetry/protocol-event-log.js'
export { SwimNode } from './swim-node.js'
export type { SwimNodeOptions } from './swim-node.js'
export type { ProtocolOptions, ProtocolOverrides } from './options/protocol-options.js'
export { PROFILES, type ProfileName } from './options/protocol-options.js'
export { protocolOptions } from './options/protocol-options.js'
export type { Outbox } from './packets/outbox.js'
export {
  ACK,
  GOSSIP,
  MESSAGE,
  NACK,
  PACKET,
  PacketReader,
  PING,
  PING_REQ,
  type PacketKind,
} from './packets/packet-reader.js'
export { PacketWriter, type PacketHeader } from './packets/packet-writer.js'
export type { Identity } from './membership/member-signature-verifier.js'
export {
  encodeAhead,
  leaveText,
  PROOF_BYTES,
  type RecordAhead,
} from './membership/member-signature-verifier.js'
export { Rng } from '../../base/rng.js'
export type {
  MemberRecord,
  SyncRefusal,
  /** @deprecated Use `SyncRefusal`. */
  SyncRefusal as Refusal,
  SyncAnswer,
  SyncClose,
  SyncOffer,
} from './sync/sync-messages.js'
export type { Difference } from './sync/view-comparator.js'
export { rumourBudget } from './gossip/rumour-queue.js'
export { suspicionSpan } from './suspicion/suspicion-timeout.js'
export {
  MemberDirectory,
  /** @deprecated Use `MemberDirectory`. */
  MemberDirectory as Directory,
  NO_MEMBER,
  NO_SLOT,
  type MemberIndex,
  /** @deprecated Use `MemberIndex`. */
  type MemberIndex as TableSlot,
} from './view/member-directory.js'
export {
  DenseMemberTable,
  /** @deprecated Use `DenseMemberTable`. */
  DenseMemberTable as DenseTable,
} from './view/dense-member-table.js'
export { NO_WORD, type AddressView, type MemberTable } from './view/member-table.js'
export { ViewHash } from './view/view-hash.js'
export { SKEW_SECONDS_MAX } from './view/status-word.js'
export { watchedBy } from './probing/watch-targets.js'
export { labelOf, WIRE_VERSIONS, type WireVersions } from './packets/wire-constants.js'
export {
  ABSENT,
  ALIVE,
  FAULTY,
  incarnationOf,
  isLive,
  LEFT,
  STATE_NAMES,
  stateOf,
  SUSPECT,
  wordOf,
  type Standing,
  type State,
  type StateName,
  type Word,
} from './view/status-word.js'
export type { KnownEndpoint } from './view/member-directory.js'
export type { UpdateView } from './packets/packet-reader.js'
export type { SuspicionSpan } from './suspicion/suspicion-timeout.js'
