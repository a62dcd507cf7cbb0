// The membership protocol on its own, without a clock, timers, sockets or a source of randomness.
export type { Counters } from './telemetry/counters.js'
export type { Endpoint } from '../../base/endpoint.js'
export type { ToldView } from './packet-handler.js'
export {
  ENDPOINT_BYTES_MAX,
  endpointOf,
  parseEndpoint,
  splitEndpoint,
  writeEndpoint,
} from '../../base/endpoint.js'
export { CONNECT_PART, EVIDENCE, type Evidence } from './suspicion/evidence.js'
export type { KnownView } from './membership/membership.js'
export type { SuspicionView } from './telemetry/engine-views.js'
export { Histogram, type HistogramView } from './telemetry/histogram.js'
export {
  ProtocolEventLog,
  NOTES,
  type Note,
  type NoteName,
} from './telemetry/protocol-event-log.js'
export { SwimNode } from './swim-node.js'
export type { SwimNodeOptions } from './swim-node.js'
export type {
  EngineOptions,
  ProtocolOptions,
  ProtocolOverrides,
} from './options/protocol-options.js'
export {
  PROFILE_NAMES,
  PROFILES,
  type EngineProfile,
  type ProfileName,
} from './options/protocol-options.js'
export {
  memberProtocolOptions,
  protocolOptions,
  withoutExperiments,
} from './options/protocol-options.js'
export type { Outbox } from './packets/outbox.js'
export { PACKET, PacketReader } from './packets/packet-reader.js'
export { PacketWriter } from './packets/packet-writer.js'
export type { Identity } from './membership/member-signature-verifier.js'
export { encodeAhead, leaveText, PROOF_BYTES } from './membership/member-signature-verifier.js'
export type { MemberRecord, SyncAnswer, SyncClose, SyncOffer } from './sync/sync-messages.js'
export { rumourBudget } from './gossip/rumour-queue.js'
export { suspicionSpan } from './suspicion/suspicion-timeout.js'
export { MemberDirectory, NO_MEMBER, type MemberIndex } from './view/member-directory.js'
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
