/**
 * The message exchanges between two members over TCP: membership syncs, pings, crash detection and
 * encryption key changes. These classes do no I/O themselves, so they run both on real sockets and
 * in the simulator.
 */
export {
  INITIATOR_TIMEOUT_MS,
  type Conversation,
  type Dialer,
  type Connection,
  type Initiator,
} from './conversation.js'
export type { ExitObserver } from './exit-verifier.js'
export { TcpExchangeManager } from './tcp-exchange-manager.js'
export { KeyChangeInitiator, type ChangeKeys } from './key-change.js'
export type {
  Call,
  ChannelOpen,
  ChannelOpened,
  LinkPart,
  KeyChange,
  Reply,
  StreamMessage,
  Told,
} from './messages.js'
export type { DialBack, PathMessage, RelayOpen, Reverse, Reversed, Standby } from './messages.js'
export {
  type SeedCluster,
  StrangerCheck,
  type StrangerMeeting,
  type StrangerObserver,
} from './stranger-check.js'
export { SyncInitiator, type SyncOutcome, type SyncPolicy } from './sync.js'
export type { ConnectionCrashDetector } from './connection-crash-detector.js'
