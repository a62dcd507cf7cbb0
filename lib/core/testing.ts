/**
 * Internal parts of the engine, exported for the simulator alone: it plants bugs in them, to prove
 * that its checks find such bugs. Not exported from the package.
 */
export { Detector } from './probing/detector.js'
export { Gossip } from './gossip/gossip.js'
export { Healer } from './sync/view-comparison.js'
export { Inbox } from './packet-handler.js'
export { Living } from './view/live-members.js'
export { Membership } from './membership/membership.js'
export { SwimNode } from './swim-node.js'
export { OwnRecord } from './membership/own-record.js'
export { Relayer } from './probing/relayer.js'
export { Rumours } from './gossip/rumours.js'
export { Sender } from './probing/packet-sender.js'
export { DeadlineHeap } from './suspicion/suspicions.js'
export { Suspicions } from './suspicion/suspicions.js'
