/**
 * Exposes the internals of the ownership protocol so that the simulator can inject bugs. The
 * package does not export this module.
 */
export { PlacementReconciler } from './takeover/placement-reconciler.js'
export { LeaseGrantTable } from './leases/lease-grant-table.js'
export { ClaimTable } from './model/claim-table.js'
export { VoterConfig } from './voters/voter-config.js'
export { SlotHolder } from './handoff/slot-holder.js'
export { ClaimSync } from './claims/claim-sync.js'
export { OwnershipProtocol } from './ownership-protocol.js'
export { RingMembers } from './ring-members.js'
export { LeaseQuorum } from './leases/lease-quorum.js'
export { OwnershipTermGenerator } from './model/term.js'
export { HandoffSender } from './handoff/handoff-sender.js'
export { QuorumMemberSet } from './quorum-member-set.js'
