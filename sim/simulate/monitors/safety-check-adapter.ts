import {
  ABSENT,
  MemberDirectory,
  NO_MEMBER,
  protocolOptions,
  stateOf,
  type Endpoint,
  type EngineOptions,
  type Standing,
  type SwimNode,
  type SwimNodeOptions,
  type MemberIndex,
} from '../../../lib/membership/core/index.js'
import type { CheckedWorld } from '../../checks/index.js'
import { AddressTable, endpointAt } from '../../world/address-table.js'
import { SimulationKernel } from '../../world/simulation-kernel.js'

/** The SWIM engine of a running process, and its protocol options. */
interface RunningEngine {
  readonly engine: SwimNode
  readonly protocol: EngineOptions
}

/**
 * Exposes the SWIM engines in a user's simulation to the safety checks. An engine is identified by
 * its node index, which is also its member index in every member table.
 */
export abstract class SafetyCheckAdapter extends SimulationKernel implements CheckedWorld {
  /** Always false, because the nodes of a user's simulation join one by one. */
  readonly startedTogether = false
  /** @internal */
  readonly directory: MemberDirectory = new MemberDirectory(true)
  protected readonly addresses: AddressTable = new AddressTable(this.nodes)
  /** The member id of each node that has ever joined, by node index. */
  private readonly ids: (string | undefined)[] = []
  /** The name of the cluster that each node has joined, by node index. */
  private readonly clusters: (string | undefined)[] = []
  private readonly engines: (RunningEngine | undefined)[] = []

  protected constructor(options: ConstructorParameters<typeof SimulationKernel>[0]) {
    super(options)
    for (let i = 0; i < this.nodes; i++) this.directory.enterId(`node-${i}`)
  }

  /**
   * Registers the member id and cluster name with which a node is about to join. Returns false if
   * the checks would be unable to identify the node. That happens if another node uses the same id,
   * or if this node has joined before with a different id or cluster name.
   */
  protected registerIdentity(index: number, id: string, cluster: string): boolean {
    const known = this.ids[index]
    if (known !== undefined) return known === id && this.clusters[index] === cluster
    const member = this.directory.findId(id)
    if (member === NO_MEMBER) this.directory.rename(index as MemberIndex, id)
    else if (member !== index) return false
    this.ids[index] = id
    this.clusters[index] = cluster
    return true
  }

  /** @internal Records that a node has created its SWIM engine, and notifies the observers. */
  engineStarted(index: number, engine: SwimNode, { protocol, incarnation }: SwimNodeOptions): void {
    this.engines[index] = { engine, protocol }
    this.truth.booted(index, incarnation)
    for (const one of this.observers.booted) one.booted(index)
  }

  /** @internal Records that a node's engine has stopped or its process has exited. */
  ended(index: number, engine: SwimNode | undefined = this.engines[index]?.engine): void {
    if (engine === undefined || this.engines[index]?.engine !== engine) return
    this.engines[index] = undefined
    this.truth.up[index] = 0
    for (const one of this.observers.ended) one.ended(index)
  }

  /** @internal Records that a node's view of a member has changed. */
  changed(index: number, member: MemberIndex, from: Standing, to: Standing): void {
    const running = this.engines[index]
    if (running !== undefined) this.noteChange(running.engine, index, member, from, to)
  }

  /** Returns true if the node's process is running and has a cluster member. */
  up(index: number): boolean {
    return this.engines[index] !== undefined
  }

  /** Returns the indexes of the nodes that are currently running a cluster member. */
  running(): number[] {
    const indexes = Array.from({ length: this.nodes }, (_, i) => i)
    return indexes.filter((index) => this.up(index))
  }

  /** Returns the SWIM engine of a node. The node must be running a cluster member. */
  engine(index: number): SwimNode {
    return (this.engines[index] as RunningEngine).engine
  }

  /** Returns the protocol options of a node, or the defaults if the node is not running a member. */
  protocolOf(index: number): EngineOptions {
    return this.engines[index]?.protocol ?? protocolOptions()
  }

  /** Returns the state of node `subject` in the member table of node `observer`. */
  standing(observer: number, subject: number): Standing {
    const { table } = this.engine(observer)
    const member = subject as MemberIndex
    return table.has(member) ? stateOf(table.word(member)) : ABSENT
  }

  /** Returns the member id of a node. */
  id(index: number): string {
    return this.directory.id(index as MemberIndex)
  }

  /** Returns the name of the cluster that a node has joined. */
  clusterOf(index: number): string {
    return this.clusters[index] as string
  }

  abstract clockOf(index: number): number

  /**
   * Always returns 0, which disables the limit on pending events (check S19). The limit cannot
   * apply here because a user's code may set any number of timers.
   */
  override get waiting(): number {
    return 0
  }

  /** Returns the simulated gossip address of a node. */
  endpointOf(index: number): Endpoint {
    return endpointAt(index)
  }

  /** Returns the index of the node with this endpoint, or -1 if there is none. */
  indexOf(endpoint: Endpoint): number {
    return this.addresses.indexOf(endpoint)
  }
}
