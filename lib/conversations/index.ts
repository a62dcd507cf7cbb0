/** Exchanges of two members over streams; sockets, and the simulator, drive them. */
export { MESSAGE_MS, type Conversation, type Dialler, type Line, type Opener } from './messages.js'
export { Conversations } from './conversations.js'
export { KeyChangeOpener, type ChangeKeys } from './conversations.js'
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
export { SyncOpener } from './sync.js'
export type { Watches } from './crash-watches.js'
