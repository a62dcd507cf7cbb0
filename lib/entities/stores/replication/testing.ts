/**
 * Exposes the internals of the replication protocol so that the simulator can inject bugs. The
 * package does not export this module.
 */
export { Follower } from './follower.js'
export { FollowerLink } from './follower-link.js'
export { Lineage } from './lineage.js'
export { Primary } from './primary.js'
export { QuorumRule } from './quorum-rule.js'
export { Replica } from './replica.js'
export { ViewAgreement } from './view-agreement.js'
export { ViewPlanner } from './view-planner.js'
