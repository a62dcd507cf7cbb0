import {
  joinIn,
  type Cluster,
  type ClusterOptions,
  type ClusterRing,
} from '../../lib/cluster/index.js'
import { SwimNode, type ProfileName, type SwimNodeOptions } from '../../lib/core/index.js'
import type { SafetyCheckRunner } from '../checks/index.js'
import type { NetworkOptions } from '../network/network.js'
import { SimError } from '../plans/sim-error.js'
import { SimulatedMachine } from '../world/simulated-machine.js'
import { StoreTrouble } from '../world/store-trouble.js'
import type { Memory } from '../world/world-options.js'
import { ObservedWorld } from './observed-world.js'
import { UserProcess } from './user-process.js'
import { SharedStoreData, Store } from './store.js'
import { runIn } from './process-context.js'
import { injectIntoCluster, injectIntoRing } from './faulty-callbacks.js'
import { intercept } from './interception.js'
import { CallbackFaultInjector } from './callback-fault-injector.js'
import type { SlotChecks } from './slot-checks.js'
import { ObservedEngine } from './observed-engine.js'
import { OwnershipMonitor } from './ownership-monitor.js'

const nothing = (): void => {}
const SILENT_LOGGER = { info: nothing, warn: nothing, error: nothing }
/** The longest datagram, in bytes. */
const MAX_DATAGRAM_BYTES = 65_507

/** The default of the cluster option `leaveMs`. */
const LEAVE_MS = 25_000

/** Options that are about the real network. */
const REAL_NETWORK_OPTIONS: ReadonlySet<string> = new Set([
  'advertise',
  'networks',
  'transport',
  'thread',
])

/** What a process has on its disk. */
export type Disk = Map<string, unknown>

/** The processes of a user's simulation: how they start, join clusters, stand still and end. */
export abstract class UserProcessWorld extends ObservedWorld {
  /** @internal */
  readonly storeTrouble: StoreTrouble = new StoreTrouble()
  /** @internal One for each node if the plan contains the fault `misbehave`, and otherwise empty. */
  readonly callbackFaults: CallbackFaultInjector[] = []
  protected slotChecks: SlotChecks | undefined
  protected readonly rings: OwnershipMonitor
  protected checks: SafetyCheckRunner | undefined
  protected readonly guests: UserProcess[] = []
  private readonly profile: ProfileName | undefined
  private readonly storeData = new SharedStoreData()
  private readonly disks: Disk[] = []
  /** What processes had on their disks when they last started. */
  private readonly disksAtLastStart: ReadonlyMap<string, unknown>[] = []

  protected constructor(options: {
    readonly nodes: number
    readonly seed: number
    readonly profile?: ProfileName
    readonly network?: NetworkOptions
  }) {
    super({ ...options, datagramBytes: MAX_DATAGRAM_BYTES })
    this.profile = options.profile
    this.rings = new OwnershipMonitor(this, (...found) => this.checks?.report(...found))
    for (let i = 0; i < this.nodes; i++) {
      const machine = new SimulatedMachine()
      const joins = (given: ClusterOptions): Promise<Cluster> => this.joinAs(i, given)
      const before = { machine, drawn: 0, joins, whereabouts: this.addresses }
      this.guests.push(new UserProcess(i, this, this.guests, before))
      this.disks.push(new Map())
      this.disksAtLastStart.push(new Map())
    }
  }

  /**
   * Calls `joinCluster` on a node of this world, with some of the others as seeds unless `options` has
   * its own. Returns the real cluster: use it as in production. A node that has ended starts again.
   */
  async join(index: number, options: ClusterOptions = {}): Promise<Cluster> {
    this.check(index)
    if (!this.guests[index].alive) this.guests[index] = this.guests[index].nextInstance()
    const guest = this.guests[index]
    const seeds = this.guests.filter((other) => other !== guest).map(({ endpoint }) => endpoint)
    const own = { id: guest.name, cluster: 'gyre', seeds: seeds.slice(0, 3), logger: SILENT_LOGGER }
    const given = { profile: this.profile, ...own, ...options, bind: guest.endpoint }
    const isKnown = this.registerIdentity(index, given.id, given.cluster)
    // The checks cannot tell this process apart, so they end here.
    if (!isKnown) this.checks = undefined
    const engineOf = (engine: SwimNodeOptions): SwimNode => {
      return isKnown ? new ObservedEngine(engine, this, index) : new SwimNode(engine)
    }
    const driverOf = this.rings.driverFactoryOf(index)
    const surroundings = {
      runtime: guest,
      bind: async () => guest,
      engineOf,
      ownershipDriverOf: this.slotChecks?.driverOf(guest, driverOf) ?? driverOf,
    }
    guest.cluster = await runIn(guest, () => joinIn(surroundings, given))
    if (this.checks !== undefined) this.rings.watch(index, guest.cluster)
    this.wrapCallbacks(guest, guest.cluster, options.leaveMs ?? LEAVE_MS)
    return guest.cluster
  }

  /**
   * The host of a process is gone, and the process with it: no line of its code runs any more, and the others
   * hear nothing.
   */
  crash(index: number): void {
    this.end(index, true)
  }

  /**
   * Ends a process without a leave: no line of its code runs any more. Its host keeps running and refuses its
   * streams, so the others know soon.
   */
  kill(index: number): void {
    this.end(index, false)
  }

  /** Starts a process that has ended, or ends it first: its `program` begins anew. */
  start(index: number, memory: Memory = 'kept'): void {
    this.check(index)
    if (this.guests[index].alive) this.kill(index)
    this.guests[index] = this.guests[index].nextInstance()
    const disk = this.disks[index]
    const found = memory === 'stale' ? [...this.disksAtLastStart[index]] : []
    if (memory === 'stale' || memory === 'lost') disk.clear()
    for (const [key, value] of found) disk.set(key, value)
    this.disksAtLastStart[index] = new Map(disk)
    this.begin(index)
  }

  /** Stops a process for `ms` virtual milliseconds: it gets no processor time. */
  stall(index: number, ms: number): void {
    this.check(index)
    this.slotChecks?.disturb()
    const { machine } = this.guests[index]
    machine.frozenUntil = Math.max(machine.frozenUntil, this.time + Math.round(ms * 1_000))
    this.truth.stalledUntil[index] = machine.frozenUntil
    this.thawAt(machine.frozenUntil, index)
  }

  /** Sets the wall clock of a process: by seconds forward, or back. */
  stepClock(index: number, seconds: number): void {
    this.check(index)
    this.guests[index].machine.clock.wallOffsetSeconds += seconds
  }

  /**
   * Suspends the machine of a process for `ms` virtual milliseconds, as the lid of a laptop does: it gets no
   * processor time, and its monotonic clock stands still.
   */
  suspend(index: number, ms: number): void {
    this.stall(index, ms)
    this.guests[index].machine.clock.suspend(this.time, 1_000 * ms)
  }

  /**
   * Pauses the virtual machine of a process for `ms` virtual milliseconds: it gets no processor time, and all
   * of its clocks stand still, so it cannot notice that.
   */
  freeze(index: number, ms: number): void {
    this.stall(index, ms)
    this.guests[index].machine.clock.freeze(this.time, 1_000 * ms)
    this.truth.frozen(index)
  }

  /** @internal No packet reaches a node any more at the address that it advertises; it reaches all. */
  hide(index: number): void {
    this.addresses.hide(index, this.endpointOf(index))
  }

  /** @internal Ends what `hide` began. */
  show(index: number): void {
    this.addresses.show(index, this.endpointOf(index))
  }

  /** @internal The present life of a process. */
  guest(index: number): UserProcess {
    return this.guests[index]
  }

  /** @internal The store as a process reaches it in its present life. */
  storeOf(guest: UserProcess): Store {
    return (guest.store ??= new Store(guest, this.storeData, this.storeTrouble))
  }

  /** A node's own clock, in milliseconds. */
  clockOf(index: number): number {
    return this.guests[index].now()
  }

  /** @internal */
  diskOf(index: number): Disk {
    return this.disks[index]
  }

  /** Makes the callbacks of all clusters subject to the fault `misbehave`. */
  protected enableCallbackFaults(): void {
    for (const { index } of this.guests) {
      this.callbackFaults.push(new CallbackFaultInjector(() => this.guests[index]))
    }
  }

  /** Runs the program of a process in its present life. */
  protected abstract begin(index: number): void

  protected deliver(place: number): void {
    const { source, target, bytes, length } = this.open(place)
    this.trace.datagram(this.time, source, target, bytes, length)
    const from = this.addresses.sourceOf(source, this.endpointOf(source))
    this.guests[target].deliver(from, bytes.subarray(0, length))
    this.release(place)
  }

  protected wake(index: number): void {
    const { machine } = this.guests[index]
    if (machine.frozenUntil <= this.time && !machine.catchUp(this.time)) {
      this.thawAt(machine.frozenUntil, index)
    }
  }

  protected check(index: number): void {
    if (Number.isInteger(index) && index >= 0 && index < this.nodes) return
    throw new SimError('USAGE', `expected a node below ${this.nodes}, got ${index}`)
  }

  /** The code of a process calls `joinCluster`. What it says of the real network counts for nothing here. */
  private joinAs(index: number, { seeds = [], ...given }: ClusterOptions): Promise<Cluster> {
    const known = seeds.filter((seed) => this.guests.some(({ endpoint }) => endpoint === seed))
    const all = { ...given, ...(known.length > 0 && { seeds: known }) }
    const own = Object.entries(all).filter(([name, value]) => {
      return value !== undefined && !REAL_NETWORK_OPTIONS.has(name)
    })
    return this.join(index, Object.fromEntries(own))
  }

  /** The checks wrap the faults, so that the checks see each callback as gyre does. */
  private wrapCallbacks(guest: UserProcess, cluster: Cluster, leaveMs: number): void {
    const misbehaviour: CallbackFaultInjector | undefined = this.callbackFaults[guest.index]
    this.slotChecks?.watchCluster(guest, cluster, leaveMs)
    if (misbehaviour !== undefined) injectIntoCluster(cluster, misbehaviour)
    const wrapped = new WeakSet<ClusterRing>()
    intercept(cluster, 'ring', (open, ...args) => {
      const ring: ClusterRing = open(...args)
      if (wrapped.has(ring)) return ring
      wrapped.add(ring)
      this.slotChecks?.watchRing(guest, ring)
      if (misbehaviour !== undefined) injectIntoRing(ring, misbehaviour)
      return ring
    })
  }

  private end(index: number, hostIsGone: boolean): void {
    this.check(index)
    this.guests[index].end(hostIsGone)
    this.slotChecks?.exited(this.guests[index])
    // Code that still holds the old one changes nothing that the next life finds.
    this.disks[index] = new Map(this.disks[index])
    this.ended(index)
  }
}
