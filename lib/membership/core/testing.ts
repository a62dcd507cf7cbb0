/**
 * Internal classes of the engine. The simulator injects bugs into them to verify that its checks
 * detect those bugs. The package does not export these classes.
 */
export { FailureDetector } from './probing/failure-detector.js'
export { GossipScheduler } from './gossip/gossip-scheduler.js'
export { Reconnector } from './sync/reconnector.js'
export { PacketHandler } from './packet-handler.js'
export { LiveMembers } from './view/live-members.js'
export { Membership } from './membership/membership.js'
export { SwimNode } from './swim-node.js'
export { LocalMemberRecord } from './membership/local-member-record.js'
export { ProbeRelay } from './probing/probe-relay.js'
export { RumourQueue } from './gossip/rumour-queue.js'
export { PacketSender } from './probing/packet-sender.js'
export { DeadlineHeap } from './time/deadline-heap.js'
export { SuspicionTracker } from './suspicion/suspicion-tracker.js'
