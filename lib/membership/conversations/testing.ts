/** Internal classes that the simulator patches to inject bugs. The package does not export them. */
export { PingInitiator } from './ping.js'
export { SyncResponder, SyncInitiator } from './sync.js'
