import type { GyreError } from '../../../lib/base/error.js'
import type {
  Cluster,
  ClusterRing,
  OwnershipProtocolRunner,
  OwnershipDriverFactory,
} from '../../../lib/cluster/index.js'
import type { SlotWork } from '../../../lib/rings/ownership/index.js'
import type { Report } from '../../checks/rings/slot-ownership-check.js'
import type { SafetyCheckAdapter } from './safety-check-adapter.js'
import { UserProcess } from '../processes/user-process.js'
import { TRUSTED_LISTENERS } from '../faults/faulty-callbacks.js'
import { intercept } from '../faults/interception.js'
import { RingCallbackMonitor } from './ring-callback-monitor.js'
import { RingStateLedger } from './ring-state-ledger.js'
import { VirtualSocket } from '../../world/virtual-socket.js'
import { SimulationKernel } from '../../world/simulation-kernel.js'
import { digestOf } from './slot-state-ledger.js'

/** Extra time that the checks allow for messages and retries, in addition to `drainMs`. */
const SLACK_MS = 1_000

/**
 * The leak search ignores serialised slot states that are shorter than this. A short state such as
 * `{}` could match unrelated bytes by chance.
 */
const MIN_STATE_BYTES = 8

/**
 * Searches the objects reachable from `root` for a serialised slot state that should have been
 * freed, and returns the path to that state. The search follows fields, maps and sets, so it works
 * wherever gyre stores the state. Variables captured by closures cannot be searched.
 */
function findRetainedState(
  root: object,
  packed: ReadonlyMap<number, ReadonlySet<string>>,
): string | undefined {
  const paths = new Map<object, string>([[root, 'ring']])
  for (const [object, path] of paths) {
    if (object instanceof Uint8Array) {
      const digests = object.length < MIN_STATE_BYTES ? undefined : packed.get(object.length)
      if (digests?.has(digestOf(object))) return path
    }
    if (ArrayBuffer.isView(object) || isSimulator(object)) continue
    const isCollection = object instanceof Map || object instanceof Set || Array.isArray(object)
    const fields = isCollection
      ? [...object.values()].map((value) => ['', value])
      : fieldsOf(object)
    for (const [name, value] of fields) {
      if (typeof value !== 'object' || value === null || paths.has(value)) continue
      paths.set(value, name === '' ? `${path}[]` : `${path}.${name}`)
    }
  }
  return undefined
}

/**
 * Reads an object's own fields without calling getters, because getters could have side effects.
 */
function fieldsOf(object: object): [string, unknown][] {
  const descriptors = Object.entries(Object.getOwnPropertyDescriptors(object))
  return descriptors.map(([name, { value }]) => [name, value])
}

function isSimulator(object: object): boolean {
  return (
    object instanceof UserProcess ||
    object instanceof SimulationKernel ||
    object instanceof VirtualSocket
  )
}

interface RingMember {
  readonly monitor: RingCallbackMonitor
  readonly driver: OwnershipProtocolRunner
  ring?: ClusterRing
}

/**
 * Checks that slots keep their state, that their workers run, and that nothing leaks (checks R20 to
 * R24).
 */
export class SlotChecks {
  private readonly world: SafetyCheckAdapter
  private readonly report: Report
  private readonly ledgers = new Map<string, RingStateLedger>()
  /** The open rings of running processes. */
  private readonly members = new Set<RingMember>()
  /** For each ring, the ids of the voters that have left it at any point in the run. */
  private readonly votersGone = new Map<RingStateLedger, Set<string>>()
  /**
   * True until an unplanned event, such as a crash, occurs, or until a planned change prevents
   * slots from being handed off with their state.
   */
  private isPlanned = true

  constructor(world: SafetyCheckAdapter, report: Report) {
    this.world = world
    this.report = report
  }

  /**
   * Records an unplanned event, such as a crash. From then on, gyre is allowed to lose slot state,
   * provided that it reports the loss.
   */
  disturb(): void {
    this.isPlanned = false
  }

  /**
   * Wraps the factory that creates a process's ownership drivers, so that the checks can see which
   * slots the process owns.
   */
  driverOf(instance: UserProcess, create: OwnershipDriverFactory): OwnershipDriverFactory {
    return (surroundings, options) => {
      const { name, settings } = options
      const key = `${this.world.clusterOf(instance.index)} ${options.wireName}`
      const ledger = this.ledgers.getOrInsertComputed(
        key,
        () => new RingStateLedger(name, settings.drainMs),
      )
      const monitor = new RingCallbackMonitor(instance, ledger, this.report)
      const { work } = surroundings
      const watching: Partial<SlotWork> = {
        acquired: (slots, term, from, reason, ownedBefore) => {
          monitor.acquired(slots, reason)
          work.acquired(slots, term, from, reason, ownedBefore)
        },
        released: (held, ...rest) => {
          monitor.released(held.map(({ slot }) => slot))
          work.released(held, ...rest)
        },
      }
      const both = Object.assign(Object.create(work) as SlotWork, watching)
      const driver = create({ ...surroundings, work: both }, options)
      const member = { monitor, driver }
      this.members.add(member)
      intercept(driver, 'close', (close, silent) => {
        this.remove(member)
        close(silent)
      })
      return driver
    }
  }

  /** Listens to a cluster's `fault` events, and tracks its graceful shutdown. */
  watchCluster(instance: UserProcess, cluster: Cluster): void {
    const rings = new Map<string, RingCallbackMonitor>()
    const onFault = (fault: GyreError): void => {
      const { ring = '', slots = [] } = fault as { ring?: string; slots?: readonly number[] }
      for (const { monitor } of this.membersOf(instance)) rings.set(monitor.ledger.name, monitor)
      rings.get(ring)?.recordFault(fault.code, slots)
    }
    TRUSTED_LISTENERS.add(onFault)
    cluster.on('fault', onFault)
    intercept(cluster, 'leave', (leave) => {
      let leaveMs = 1
      for (const { monitor, ring } of this.membersOf(instance)) {
        rings.set(monitor.ledger.name, monitor)
        monitor.isLeaving = true
        // Only the ring knows the limit, because `slowestMs` raises its default.
        leaveMs = ring?.peers.leaveMs ?? leaveMs
      }
      instance.after(leaveMs - 1, () => {
        if (this.membersOf(instance).length > 0) this.disturb()
      })
      return leave()
    })
  }

  /** Observes the callbacks of a ring that a process has just opened. */
  watchRing(instance: UserProcess, ring: ClusterRing): void {
    for (const member of this.membersOf(instance)) {
      if (member.monitor.ledger.name !== ring.name) continue
      member.ring = ring
      member.monitor.watch(ring)
    }
  }

  /** Records that a process has exited. */
  exited(instance: UserProcess): void {
    for (const member of this.membersOf(instance)) this.remove(member)
  }

  /**
   * Checks that no slot state has been lost, and that the workers of every open slot are running.
   */
  look(): void {
    const stalledMs = Math.max(...this.world.truth.stalledUntil) / 1_000
    for (const ledger of this.ledgers.values()) {
      const members = this.membersIn(ledger)
      if (!this.canTransferState(ledger)) this.disturb()
      const quietSinceMs = this.world.now - graceMs(ledger)
      const isQuiet = Math.max(ledger.hookMs, stalledMs) <= quietSinceMs
      for (const { monitor, driver } of members) {
        const { ownership } = driver
        const isOpen = (slot: number): boolean => {
          const held = ownership.heldSlots.get(slot)
          if (held === undefined || ownership.destination(slot) !== undefined) return false
          return ownership.check(monitor.instance.now(), slot, held.term) && !monitor.isLeaving
        }
        monitor.checkProgress(isOpen, isQuiet ? quietSinceMs : -1)
      }
      if (isQuiet) this.checkConservation(ledger, quietSinceMs)
    }
  }

  /**
   * How long the cluster must be idle before the checks can give a final result, in milliseconds.
   */
  get verdictMs(): number {
    return Math.max(0, ...[...this.ledgers.values()].map(graceMs)) + SLACK_MS
  }

  /**
   * Whether the state transfer hooks have been idle long enough for the checks to give a final
   * result.
   */
  get isQuiet(): boolean {
    return [...this.ledgers.values()].every(
      ({ hookMs }) => this.world.now - hookMs >= this.verdictMs,
    )
  }

  /**
   * Returns the first resource that an idle cluster should have released, or undefined if nothing
   * has leaked.
   */
  findLeak(instances: readonly UserProcess[]): { index: number; what: string } | undefined {
    const members = [...this.members]
    const isWorking = members.some(({ monitor }) => monitor.runningWork > 0)
    for (const { monitor, ring } of members) {
      const { instance, ledger, pendingCalls } = monitor
      const path = ring && findRetainedState(ring, ledger.packed)
      const stranded = [...ledger.slots].find(([, slot]) => slot.isInTransit)
      const what = [
        path && `transferred slot state is still held in ${path}`,
        stranded && `the state of slot ${stranded[0]} was released but never acquired`,
        pendingCalls > 0 && !isWorking && `${pendingCalls} tasks or requests are still queued`,
      ].find(Boolean)
      if (what) return { index: instance.index, what: `ring "${ledger.name}": ${what}` }
    }
    for (const { index, alive, cluster, ends } of instances) {
      // Each peer needs up to four connections: one for requests and one for crash detection, in
      // each direction. Two more are allowed for syncs in progress.
      const allowed = cluster?.closed === false ? 4 * (cluster.members.length - 1) + 2 : 0
      if (alive && ends.size > allowed) {
        return {
          index,
          what: `${ends.size} connections are open, but the limit is ${allowed}`,
        }
      }
    }
    return undefined
  }

  private checkConservation(ledger: RingStateLedger, quietSinceMs: number): void {
    for (const [slot, record] of ledger.slots) {
      for (const { index, isReported, isAvoidable, what } of record.losses(quietSinceMs)) {
        const message = `slot ${slot} of ring "${ledger.name}": ${what}`
        if (this.isPlanned && isAvoidable) this.report('R21', index, -1, message)
        else if (!isReported)
          this.report('R20', index, -1, `${message}, and the loss was not reported`)
      }
    }
  }

  /**
   * Returns true if slots can be handed off without losing state. There must be a successor, every
   * member must have state transfer hooks, and a quorum of the voters must never have left the
   * ring.
   */
  private canTransferState(ledger: RingStateLedger): boolean {
    if (ledger.packed.size === 0 && ledger.hookMs === 0) return true
    const gone = this.votersGone.getOrInsertComputed(ledger, () => new Set())
    let hasSuccessor = false
    for (const { monitor, ring } of this.membersIn(ledger)) {
      const { instance, isLeaving, withoutCarrierMs } = monitor
      const { id, weight } = (instance.cluster as Cluster).self
      if (isLeaving && ring?.voters.includes(id)) gone.add(id)
      if (gone.size > 0 && 2 * gone.size >= (ring as ClusterRing).voters.length) return false
      if (this.world.now - withoutCarrierMs > ledger.drainMs / 2) return false
      hasSuccessor ||= !isLeaving && weight > 0
    }
    return hasSuccessor
  }

  private remove(member: RingMember): void {
    const { isLeaving, instance, ledger } = member.monitor
    // The periodic check is not enough, because an entire graceful leave can take place between two
    // checks.
    if (!isLeaving || !instance.alive || !this.canTransferState(ledger)) this.disturb()
    member.monitor.closed()
    this.members.delete(member)
  }

  private membersIn(ledger: RingStateLedger): RingMember[] {
    return [...this.members].filter(({ monitor }) => monitor.ledger === ledger)
  }

  private membersOf(instance: UserProcess): RingMember[] {
    return [...this.members].filter(({ monitor }) => monitor.instance === instance)
  }
}

/**
 * Returns the time allowed for a slot to open on its new owner. Each of the three steps may take
 * `drainMs`: waiting for the previous hook, transferring the state, and running `acquire`.
 */
function graceMs({ drainMs }: RingStateLedger): number {
  return 3 * drainMs + SLACK_MS
}
