/** The inner parts of conversations, for the simulator's planted bugs only. Not exported from the package. */
export { PingInitiator } from './ping.js'
export { SyncResponder, SyncInitiator } from './sync.js'
