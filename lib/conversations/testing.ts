/** The inner parts of conversations, for the simulator's planted bugs only. Not exported from the package. */
export { PingOpener } from './conversations.js'
export { SyncAnswerer, SyncOpener } from './sync.js'
