/** An optional worker thread that responds to pings while the main thread's event loop is blocked. */
export { decodeBlockMessage, encodeBlockMessage } from './block-query.js'
export { HeartbeatThread } from './heartbeat-thread.js'
export type { BlockedStage } from './thread-messages.js'
