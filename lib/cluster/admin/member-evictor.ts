import { leaveText, PROOF_BYTES } from '../../membership/core/index.js'
import type { ProcessTracker } from '../members/process-tracker.js'
import type { SwimNetworkAdapter } from '../driver/swim-network-adapter.js'
import type { MemberRoster } from '../members/member-roster.js'
import { GyreError, badOption } from '../../base/error.js'
import { SigningIdentity, type TrustedKeys } from '../../network/encryption/index.js'

interface MemberEvictorDeps {
  /** The name of the cluster. */
  readonly name: string
  readonly driver: Pick<SwimNetworkAdapter, 'node' | 'loop'>
  readonly roster: Pick<MemberRoster, 'get' | 'all'>
  readonly processes: Pick<ProcessTracker, 'missedInstances' | 'forget'>
  readonly identity: SigningIdentity | undefined
}

/** Marks members as having left when they cannot or will not announce it themselves. */
export class MemberEvictor {
  private readonly deps: MemberEvictorDeps
  /** The members that were evicted because their public keys were removed from the trusted list. */
  private readonly expelled = new Set<string>()

  constructor(deps: MemberEvictorDeps) {
    this.deps = deps
  }

  /** Marks a faulty member as having left. See `Cluster.forget`. */
  forget(id: string, given?: string): void {
    const { name, roster, processes, identity } = this.deps
    const member = roster.get(id)
    if (member === undefined && processes.missedInstances(id).length === 0)
      throw new GyreError('UNKNOWN_MEMBER', `cannot forget "${id}": no such member is known`)
    // Replicated data can name a member that failed before any of the running members started.
    const { state, incarnation } = member ?? { state: 'faulty', incarnation: 0 }
    if (state !== 'faulty')
      throw badOption(`cannot forget "${id}": expected a faulty member, but its state is ${state}`)
    const signer = identity && operatorSigner(id, identity, leaveText(name, id, incarnation), given)
    if (member === undefined) processes.forget(id)
    else this.retire(id, signer)
  }

  /**
   * Replaces the trusted public keys and evicts members that are not in the new list. See
   * `Cluster.trust`.
   */
  trust(trusted: TrustedKeys): void {
    const { expelled } = this
    const { identity, roster } = this.deps
    if (identity === undefined)
      throw badOption('trust: this member has no identity; set the identity option first')
    if (typeof trusted !== 'object' || trusted === null || Array.isArray(trusted)) {
      throw badOption('trust: expected an object that maps member ids to public keys')
    }
    identity.trust(trusted)
    for (const { id, state } of roster.all().filter((member) => !member.isSelf)) {
      const isTrusted = identity.isTrusted(id)
      // Evict members that are not trusted. If an evicted member is trusted again, remove its old
      // record from the member table so that the next sync can add the member back.
      if (isTrusted ? expelled.delete(id) : state !== 'left') this.retire(id)
      if (!isTrusted) expelled.add(id)
    }
  }

  private retire(id: string, operator?: Pick<SigningIdentity, 'prove'>): void {
    const { loop, node } = this.deps.driver
    loop.input((now) => node.retire(now, node.table.findId(id), operator))
  }
}

/**
 * Returns a function that signs the forced removal of a member. If the cluster uses identities,
 * peers accept a departure only if it was signed by the departing member or by the operator.
 * `given` is either the operator's secret key or the operator's signature of `text`.
 */
function operatorSigner(
  id: string,
  identity: SigningIdentity,
  text: Uint8Array,
  given: string | undefined,
): Pick<SigningIdentity, 'prove'> {
  if (given === undefined) {
    throw badOption(
      `cannot forget "${id}": this cluster uses signed identities, so the operator's secret or signature is required`,
    )
  }
  const proof = Buffer.from(given, 'base64')
  if (proof.length === PROOF_BYTES) {
    if (identity.isOperators(proof, text)) return { prove: () => proof }
    throw badOption(
      `operator: the signature was not made with the operator's key or does not match the current incarnation of "${id}"; create a new signature`,
    )
  }
  const operator = new SigningIdentity({ secret: given })
  if (operator.publicKey === identity.operator) return operator
  throw badOption("operator: the secret does not match the operator's public key for this cluster")
}
