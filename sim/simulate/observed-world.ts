import {
  ABSENT,
  Directory,
  NO_MEMBER,
  protocolOptions,
  stateOf,
  type Endpoint,
  type ProtocolOptions,
  type Standing,
  type SwimNode,
  type SwimNodeOptions,
  type MemberIndex,
} from '../../lib/core/index.js'
import type { CheckedWorld } from '../checks/index.js'
import { AddressTable, endpointAt } from '../world/address-table.js'
import { SimulationKernel } from '../world/simulation-kernel.js'

/** The engine that runs in a process, and what it was made with. */
interface RunningEngine {
  readonly engine: SwimNode
  readonly protocol: ProtocolOptions
}

/**
 * Shows the engines of the clusters in a user's test to the checks, by the index of their process, which
 * is also their slot in all tables.
 */
export abstract class ObservedWorld extends SimulationKernel implements CheckedWorld {
  readonly startedTogether = false
  /** @internal */
  readonly directory: Directory = new Directory(true)
  protected readonly addresses: AddressTable = new AddressTable(this.nodes)
  /** The member id of each process that has ever joined. */
  private readonly ids: (string | undefined)[] = []
  /** The name of the cluster that each process has joined. */
  private readonly clusters: (string | undefined)[] = []
  private readonly engines: (RunningEngine | undefined)[] = []

  protected constructor(options: ConstructorParameters<typeof SimulationKernel>[0]) {
    super(options)
    for (let i = 0; i < this.nodes; i++) this.directory.enterId(`node-${i}`)
  }

  /**
   * Registers the id and cluster under which a process is about to join. False if the checks could not
   * tell it apart: another process has this id, or it has joined before under another id or in another
   * cluster.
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

  /** @internal An engine has been made. */
  engineStarted(index: number, engine: SwimNode, { protocol, incarnation }: SwimNodeOptions): void {
    this.engines[index] = { engine, protocol }
    this.truth.booted(index, incarnation)
    for (const one of this.observers.booted) one.booted(index)
  }

  /** @internal An engine has stopped, or its process has ended. */
  ended(index: number, engine: SwimNode | undefined = this.engines[index]?.engine): void {
    if (engine === undefined || this.engines[index]?.engine !== engine) return
    this.engines[index] = undefined
    this.truth.up[index] = 0
    for (const one of this.observers.ended) one.ended(index)
  }

  /** @internal What an engine holds of a member has changed. */
  changed(index: number, member: MemberIndex, from: Standing, to: Standing): void {
    const running = this.engines[index]
    if (running !== undefined) this.noteChange(running.engine, index, member, from, to)
  }

  up(index: number): boolean {
    return this.engines[index] !== undefined
  }

  running(): number[] {
    const indexes = Array.from({ length: this.nodes }, (_, i) => i)
    return indexes.filter((index) => this.up(index))
  }

  engine(index: number): SwimNode {
    return (this.engines[index] as RunningEngine).engine
  }

  protocolOf(index: number): ProtocolOptions {
    return this.engines[index]?.protocol ?? protocolOptions()
  }

  standing(observer: number, subject: number): Standing {
    const { table } = this.engine(observer)
    const member = subject as MemberIndex
    return table.has(member) ? stateOf(table.word(member)) : ABSENT
  }

  id(index: number): string {
    return this.directory.id(index as MemberIndex)
  }

  clusterOf(index: number): string {
    return this.clusters[index] as string
  }

  abstract clockOf(index: number): number

  /** Always 0: a user's code may have any number of timers, so the bound of S19 does not apply. */
  override get waiting(): number {
    return 0
  }

  endpointOf(index: number): Endpoint {
    return endpointAt(index)
  }

  /** The node that has an endpoint; −1: none. */
  indexOf(endpoint: Endpoint): number {
    return this.addresses.indexOf(endpoint)
  }
}
