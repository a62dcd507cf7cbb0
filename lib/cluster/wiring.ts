import type { EventEmitter } from 'node:events'
import { incarnationOf, labelOf, leaveText, PROOF_BYTES, WIRE_VERSIONS } from '../core/index.js'
import type { WireVersions } from '../core/index.js'
import { EventNotifier, type Runtime, guardRuntime } from '../runtime/index.js'
import type { Transport } from '../transport/index.js'
import { Driver, type EngineOf } from './driver/network-driver.js'
import { Shutdown } from './shutdown-coordinator.js'
import { Inbound, type InboundParts } from './inbound-dispatcher.js'
import { Joiner } from './joining/cluster-joiner.js'
import { RememberedPeers } from './joining/remembered-peers.js'
import { Reachability } from './connectivity/reachability-monitor.js'
import { type Settings, advertised, defaultId, isOpen } from './joining/cluster-options.js'
import { NOTHING, Snapshot, readSnapshot } from './joining/snapshot-file.js'
import { VoterStateStore } from './joining/voter-state-store.js'
import { OperatorLog } from './members/cluster-event-logger.js'
import { Roster } from './members/member-roster.js'
import { OwnTraits, RingLists, encodeTraits } from './members/traits.js'
import { Messenger } from './messages/messenger.js'
import { Encounters } from './diagnostics/merge-detector.js'
import { Judge } from './diagnostics/cluster-diagnosis.js'
import { ClusterKeys } from './admin/cluster-keys.js'
import { NetworkFaults } from './diagnostics/network-diagnosis.js'
import { PacketWatch } from './diagnostics/packet-watcher.js'
import type { OwnershipDriverFactory } from './rings/driver/ownership-driver.js'
import { RingRegistry } from './rings/ring-registry.js'
import { RingInquiry } from './dissemination/ring-list-fetcher.js'
import { Spreader } from './dissemination/gossip-disseminator.js'
import { GyreError, badOption } from '../base/error.js'
import { SigningIdentity, type TrustedKeys } from '../encryption/index.js'

/** The runtime, transport and optional factories from which a member's components are built. */
export interface ClusterGround {
  readonly runtime: Runtime
  readonly transport: Transport
  readonly engineOf?: EngineOf
  readonly ownershipDriverOf?: OwnershipDriverFactory
  readonly versions?: WireVersions
}

/** The components that make up one member. */
export interface Parts extends InboundParts {
  readonly settings: Settings
  readonly versions: WireVersions
  readonly traits: OwnTraits
  readonly inbound: Inbound
  readonly forceLeave: ForceLeave
  readonly packets: PacketWatch
}

/**
 * Creates and connects the components of a member, from the lowest layer up. Events are emitted on
 * `emitter`, and `met` is called whenever a member is seen for the first time.
 */
export function makeParts(
  settings: Settings,
  ground: ClusterGround,
  emitter: EventEmitter,
  met: () => void,
): Parts {
  const { transport, engineOf, ownershipDriverOf, versions = WIRE_VERSIONS } = ground
  const { cluster: name, protocol, keyring, identity, snapshot: path } = settings
  const runtime = guardRuntime(ground.runtime, (error) => shutdown.fail(error))

  // The member's identity, and the state that a previous process instance persisted.
  const endpoint = advertised(settings, transport.endpoint)
  const id = settings.id ?? defaultId(endpoint)
  const notifier = new EventNotifier(emitter, settings.logger, runtime, { cluster: name, by: id })
  const past = path ? readSnapshot(path, name, notifier) : NOTHING
  identity?.pin(past.pins)
  const traits = { ...settings.traits, speaks: versions.most, relays: true }

  // The protocol engine and its network driver.
  const meta = encodeTraits(traits)
  const own = { cluster: name, id, endpoint, meta, identity, past, versions }
  const driver = new Driver({ transport, runtime, engineOf }, { protocol, ...own })
  const { node, loop } = driver
  const incarnation = incarnationOf(node.table.word(node.self))

  // The member list and this member's own metadata.
  const lists = new RingLists()
  const roster = new Roster({ node, runtime, lists })
  const ownTraits = new OwnTraits({ loop, lists }, { id, traits })
  const operatorLog = new OperatorLog({ runtime, notifier })
  const on = { id, incarnation, protocol, node, runtime, driver, transport }
  const base = { ...on, roster, notifier, operatorLog }

  // Connectivity, messaging and joining.
  const messenger = new Messenger({ ...base, label: labelOf(name), tracing: settings.tracing })
  const spreader = new Spreader({ ...base, messenger })
  const inquiry = new RingInquiry({ ...base, messenger, lists })
  const given = settings.discovery
  const expectsOthers = (): boolean => joiner.expectsOthers
  const encounters = new Encounters({ ...base, messenger, spreader, expectsOthers })
  const remembered = new RememberedPeers({ given }, past)
  const joiner = new Joiner({
    ...base,
    encounters,
    given,
    remembered,
    discovery: remembered.discovery,
    hasSources: settings.hasSeeds,
  })
  const reachability = new Reachability({ ...base, messenger, label: labelOf(name) })

  // Rings and persistence.
  const beginsAt = runtime.now() + settings.aloneMs
  const aloneUntil = (): number => (joiner.expectsOthers ? beginsAt : -Infinity)
  const keep = path ? (): Promise<boolean> => (snapshot as Snapshot).keep() : undefined
  const voterMemories = new VoterStateStore(past.voters, keep)
  const bounds = { leaveMs: settings.leaveMs, aloneUntil, latestTermMs: past.termMs }
  const talks = { messenger, reachability, ownershipDriverOf, voterMemories }
  const rings = new RingRegistry({ ...base, ...bounds, ...talks, cluster: name, traits: ownTraits })
  const networkFaults = new NetworkFaults({ ...base, messenger, reachability, rings })
  const file = { cluster: name, past }
  const snapshot = path ? new Snapshot({ ...base, rings, identity }, { ...file, path }) : undefined

  // Shutdown, diagnostics and the dispatch of inbound traffic.
  const talking = { messenger, spreader, inquiry, rings, joiner, reachability }
  const all = { ...base, ...talking, name, snapshot }
  const shutdown = new Shutdown(all)
  const keys = keyring && new ClusterKeys({ ...base, keyring })
  const hasSeeds = settings.hasSeeds || past.endpoints.length > 0
  const judge = new Judge({ ...base, messenger })
  const open = isOpen(settings, transport.endpoint)
  const inboundParts = { ...all, shutdown, keys, open, hasSeeds, networkFaults, judge, met }
  const inbound = new Inbound(inboundParts)
  driver.listen(inbound)

  const packets = new PacketWatch(base)
  const forceLeave = new ForceLeave({ ...base, name, identity })
  const operators = { packets, forceLeave }
  return { ...inboundParts, ...operators, settings, versions, traits: ownTraits, inbound }
}

/** Marks members as having left when they cannot or will not announce it themselves. */
class ForceLeave {
  private readonly parts: ForceLeaveParts
  /** The members that were evicted because their public keys were removed from the trusted list. */
  private readonly expelled = new Set<string>()

  constructor(parts: ForceLeaveParts) {
    this.parts = parts
  }

  /** Marks a faulty member as having left. See `Cluster.forget`. */
  forget(id: string, given?: string): void {
    const { name, roster, identity } = this.parts
    const member = roster.get(id)
    if (member === undefined) throw new GyreError('UNKNOWN_MEMBER', `${id} is not known`)
    const { state, incarnation } = member
    if (state !== 'faulty') throw badOption(`${id}: expected a faulty member, it is ${state}`)
    this.retire(id, identity && operatorOf(id, identity, leaveText(name, id, incarnation), given))
  }

  /**
   * Replaces the trusted public keys and evicts members that are not in the new list. See
   * `Cluster.trust`.
   */
  trust(trusted: TrustedKeys): void {
    const { expelled } = this
    const { identity, roster } = this.parts
    if (identity === undefined) throw badOption('trust: expected a member with an identity')
    if (typeof trusted !== 'object' || trusted === null || Array.isArray(trusted)) {
      throw badOption("trust: expected an object with public keys, by the members' ids")
    }
    identity.trust(trusted)
    for (const { id, state } of roster.all().filter((member) => !member.isSelf)) {
      const isTrusted = identity.isTrusted(id)
      // A member that is trusted again is removed from the member table, so that the next sync can
      // add it back.
      if (isTrusted ? expelled.delete(id) : state !== 'left') this.retire(id)
      if (!isTrusted) expelled.add(id)
    }
  }

  private retire(id: string, operator?: Pick<SigningIdentity, 'prove'>): void {
    const { loop, node } = this.parts.driver
    loop.input((now) => node.retire(now, node.table.findId(id), operator))
  }
}

interface ForceLeaveParts {
  /** The name of the cluster. */
  readonly name: string
  readonly driver: Pick<Driver, 'node' | 'loop'>
  readonly roster: Pick<Roster, 'get' | 'all'>
  readonly identity: SigningIdentity | undefined
}

/**
 * Returns a signer for a forced departure. With identities, peers accept a departure only if the
 * member itself or the operator has signed it. `given` is either the operator's secret key or the
 * operator's signature of `text`.
 */
function operatorOf(
  id: string,
  identity: SigningIdentity,
  text: Uint8Array,
  given: string | undefined,
): Pick<SigningIdentity, 'prove'> {
  if (given === undefined) {
    throw badOption(
      `${id}: with identities, only it can say that it has left, or the operator's secret`,
    )
  }
  const proof = Buffer.from(given, 'base64')
  if (proof.length === PROOF_BYTES) {
    if (identity.isOperators(proof, text)) return { prove: () => proof }
    throw badOption(
      `operator: expected a signature of the cluster's operator for ${id} as it is now: sign again`,
    )
  }
  const operator = new SigningIdentity({ secret: given })
  if (operator.publicKey === identity.operator) return operator
  throw badOption("operator: expected the secret that belongs to this cluster's option operator")
}
