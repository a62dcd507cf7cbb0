/** Exchanges of two members over streams; sockets, and the simulator, drive them. */
export {
  MESSAGE_TIMEOUT_MS,
  type Conversation,
  type Dialer,
  type Connection,
  type Initiator,
} from './conversation.js'
export { ConversationManager } from './conversation-manager.js'
export { KeyChangeInitiator, type ChangeKeys } from './key-change.js'
export type {
  Call,
  ChannelOpen,
  ChannelOpened,
  KeyChange,
  Reply,
  StreamMessage,
  Told,
} from './messages.js'
export type { DialBack, PathMessage, RelayOpen, Reverse, Reversed, Standby } from './messages.js'
export { SyncInitiator } from './sync.js'
export type { CrashWatches } from './crash-watches.js'
