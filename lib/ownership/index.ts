/** Ownership of the slots of a ring: terms, claims, hand-offs, leases and voters. Pure. */
export { LeaseGrantTable } from './leases/lease-grants.js'
export { type Claim } from './model/claims.js'
export { MAX_SLOTS_IN_FLIGHT } from './handoff/handoff-sender.js'
export type { Conflict, HeldSlot, Reason } from './model/host.js'
export type { OwnershipHost, RingView, SlotWork } from './model/host.js'
export {
  isValidMessage,
  type Ask,
  type Grant,
  type RingMessage,
  type VotersUpdate,
  type VoterVote,
} from './model/messages.js'
export { STORE, type Mode, type OwnershipOptions } from './model/voters.js'
export { OwnershipProtocol } from './ownership.js'
export { hashOfVoters, type VoterMemory, type Voters } from './model/voters.js'
export { RingMembers, type Participant } from './ring-members.js'
export { NO_TERM, termMs, type Term } from './model/term.js'
