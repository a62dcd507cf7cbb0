import type { ClusterRing, SlotContext } from '../../../lib/cluster/index.js'
import type { Reason } from '../../../lib/rings/ownership/index.js'
import type { Report } from '../../checks/rings/slot-ownership-check.js'
import type { UserProcess } from '../processes/user-process.js'
import type { AnyFunction } from '../context/global-replacements.js'
import { intercept, observeCall, wrapCarrier } from '../faults/interception.js'
import type { Call } from '../faults/callback-fault-injector.js'
import { digestOf, type Tenure } from './slot-state-ledger.js'
import { RingStateLedger } from './ring-state-ledger.js'

/**
 * Tracks a worker that was registered with `each`. For every slot, it records the worker's latest
 * call and how long the worker has been idle.
 */
interface WatchedWorker {
  readonly calls: Map<number, { readonly own: SlotContext; readonly atMs: number }>
  readonly idleSinceMs: Map<number, number>
}

/**
 * Monitors the hooks, workers and handlers that one process registers on one ring, by wrapping the
 * ring's public methods.
 */
export class RingCallbackMonitor {
  readonly instance: UserProcess
  readonly ledger: RingStateLedger
  /** Whether the member has started to leave the ring gracefully. */
  isLeaving = false
  /** Number of `run`, `runSlot` and `forward` calls that have not settled. */
  pendingCalls = 0
  /** Number of run callbacks and request handlers that are still executing. */
  runningWork = 0
  /**
   * The start of the current period in which the member has no state transfer hooks. The value is
   * Infinity while hooks are registered.
   */
  withoutCarrierMs: number
  private readonly report: Report
  private readonly tenures = new Map<number, Tenure>()
  private readonly workers = new Set<WatchedWorker>()
  /** When gyre last emitted a `fault` event for each slot. */
  private readonly lastFaultMs = new Map<number, number>()
  /** For each slot, the time of the first `acquire` attempt in the current series of retries. */
  private readonly firstAttemptMs = new Map<number, number>()
  private readonly runningHooks = new Set<string>()

  constructor(instance: UserProcess, ledger: RingStateLedger, report: Report) {
    this.instance = instance
    this.ledger = ledger
    this.report = report
    this.withoutCarrierMs = this.nowMs
  }

  private get nowMs(): number {
    return this.instance.virtualMs
  }

  acquired(slots: readonly number[], reason: Reason): void {
    for (const slot of slots) {
      const kept = reason === 'kept' ? this.tenures.get(slot) : undefined
      const tenure = kept ?? { index: this.instance.index, reason, fromMs: this.nowMs }
      this.tenures.set(slot, tenure)
      this.firstAttemptMs.delete(slot)
      this.ledger.slot(slot).begin(tenure, this.nowMs)
    }
  }

  released(slots: readonly number[]): void {
    for (const slot of slots) this.ledger.slot(slot).end(this.tenure(slot), this.nowMs)
  }

  /**
   * Ends the process's ownership of all its slots, because the ring was closed or the process has
   * exited.
   */
  closed(): void {
    for (const tenure of this.tenures.values()) {
      tenure.isShutDown ??= tenure.endedMs === undefined && this.isLeaving && this.instance.alive
    }
    this.released([...this.tenures.keys()])
  }

  /** Records a `fault` event that affects the given slots of this ring. */
  recordFault(code: string, slots: readonly number[]): void {
    for (const slot of slots) {
      this.lastFaultMs.set(slot, this.nowMs)
      if (code === 'STATE_LOST') this.ledger.slot(slot).reportedMs = this.nowMs
    }
  }

  /**
   * Reports a violation for each open slot whose worker has been idle since `quietSinceMs` or
   * earlier.
   */
  checkProgress(isOpen: (slot: number) => boolean, quietSinceMs: number): void {
    for (const { calls, idleSinceMs } of this.workers) {
      for (const [slot, { fromMs }] of this.tenures) {
        const call = calls.get(slot)
        const isNamed = (this.lastFaultMs.get(slot) ?? -1) >= Math.min(fromMs, call?.atMs ?? fromMs)
        if (!isOpen(slot) || call?.own.signal.aborted === false || isNamed) {
          idleSinceMs.delete(slot)
          continue
        }
        const sinceMs = idleSinceMs.getOrInsert(slot, this.nowMs)
        if (sinceMs <= quietSinceMs) this.fail('R22', slot, `no worker has run since ${sinceMs} ms`)
      }
    }
  }

  fail(check: string, slot: number, what: string): void {
    this.report(
      check,
      this.instance.index,
      -1,
      `slot ${slot} of ring "${this.ledger.name}": ${what}`,
    )
  }

  /** Wraps the methods by which a program registers its callbacks. */
  watch(ring: ClusterRing): void {
    intercept(ring, 'carry', (carry, carrier) => {
      const remove = carry(wrapCarrier(carrier, (...call) => this.hook(...call)))
      this.withoutCarrierMs = Infinity
      return once(remove, () => (this.withoutCarrierMs = this.nowMs))
    })
    intercept(ring, 'finalize', (finalize, hook) => {
      const watched: AnyFunction = (own, why) => {
        const tenure = this.tenure(own.slot)
        const settled = (succeeded: boolean): void => {
          if (succeeded && why.reason === 'shutdown') tenure.isFinalized = true
        }
        return observeCall(() => hook(own, why), settled)
      }
      return finalize(watched)
    })
    intercept(ring, 'each', (each, work) => {
      const worker: WatchedWorker = { calls: new Map(), idleSinceMs: new Map() }
      this.workers.add(worker)
      const remove = each((own: SlotContext) => {
        worker.calls.set(own.slot, { own, atMs: this.nowMs })
        return work(own)
      })
      return once(remove, () => this.workers.delete(worker))
    })
    intercept(ring, 'leave', (leave) => {
      this.isLeaving = true
      return leave()
    })
    intercept(ring, 'handle', (add, route, handle, ...rest) => {
      return add(route, this.counted('runningWork', handle), ...rest)
    })
    intercept(ring, 'forward', (forward, ...args) => this.counted('pendingCalls', forward)(...args))
    for (const method of ['run', 'runSlot']) {
      intercept(ring, method, (run, key, work, ...rest) => {
        return this.counted('pendingCalls', run)(key, this.counted('runningWork', work), ...rest)
      })
    }
  }

  private counted(counter: 'pendingCalls' | 'runningWork', real: AnyFunction): AnyFunction {
    return (...args) => {
      this[counter]++
      return observeCall(
        () => real(...args),
        () => this[counter]--,
      )
    }
  }

  private hook(hook: string, call: Call, { slot }: SlotContext, state?: Uint8Array): unknown {
    const { ledger, instance } = this
    const [record, tenure, running] = [ledger.slot(slot), this.tenure(slot), `${hook} ${slot}`]
    if (this.runningHooks.has(running)) {
      this.fail('R24', slot, `${hook} was called while its previous call was still running`)
    }
    this.runningHooks.add(running)
    const startMs = (ledger.hookMs = this.nowMs)
    const digest = state && digestOf(state)
    const packed = hook === 'release' ? record.pack(tenure, startMs) : undefined
    const firstMs = (hook === 'acquire' && this.firstAttemptMs.get(slot)) || startMs
    let isOverdue = false
    // Mark the hook as overdue once it has used 90% of `drainMs`. gyre is allowed to lose the
    // slot's state when a hook is that slow.
    const cancel = instance.after(firstMs + 0.9 * ledger.drainMs - startMs, () => {
      isOverdue = true
      record.hookFailedMs = Infinity
    })
    return observeCall(call, (succeeded, value) => {
      cancel()
      this.runningHooks.delete(running)
      ledger.hookMs = this.nowMs
      // If `acquire` fails in the first half of `drainMs`, a retry is guaranteed. After that,
      // exponential backoff may leave no time for another attempt.
      const isRetried = hook === 'acquire' && this.nowMs - firstMs < ledger.drainMs / 2
      if (isOverdue || (!succeeded && !isRetried)) record.hookFailedMs = this.nowMs
      if (hook === 'acquire') this.firstAttemptMs.set(slot, succeeded ? 0 : firstMs)
      if (!succeeded) return
      packed?.(value)
      if (packed !== undefined && value instanceof Uint8Array) {
        ledger.packed.getOrInsertComputed(value.length, () => new Set()).add(digestOf(value))
      }
      if (hook === 'acquire' && !record.open(tenure, digest)) {
        this.fail('R20', slot, 'the acquire hook received the same transferred state twice')
      }
    })
  }

  private tenure(slot: number): Tenure {
    return this.tenures.get(slot) as Tenure
  }
}

/**
 * Wraps the unregister function `remove`. The wrapper calls `remove` every time, but calls
 * `removed` only the first time.
 */
function once(remove: () => void, removed: () => void): () => void {
  let isRemoved = false
  return () => {
    remove()
    if (!isRemoved) removed()
    isRemoved = true
  }
}
