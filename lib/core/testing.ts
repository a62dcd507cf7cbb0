/**
 * Internal parts of the engine, exported for the simulator alone: it plants bugs in them, to prove
 * that its checks find such bugs. Not exported from the package.
 */
export { FailureDetector } from './probing/failure-detector.js'
export { GossipScheduler } from './gossip/gossip-scheduler.js'
export { Reconnector } from './sync/reconnector.js'
export { PacketHandler } from './packet-handler.js'
export { LiveMembers } from './view/live-members.js'
export { Membership } from './membership/membership.js'
export { SwimNode } from './swim-node.js'
export { OwnRecord } from './membership/own-record.js'
export { ProbeRelay } from './probing/probe-relay.js'
export { RumourQueue } from './gossip/rumour-queue.js'
export { PacketSender } from './probing/packet-sender.js'
export { DeadlineHeap } from './time/deadline-heap.js'
export { SuspicionTracker } from './suspicion/suspicion-tracker.js'
