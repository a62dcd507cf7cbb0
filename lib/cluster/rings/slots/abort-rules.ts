// The rules for the signals of a slot's work during a drain. The loss of a slot aborts all signals, and
// a caller that stops waiting aborts the signal of its own run.
//
//     Step of the drain             Condition                       Aborted signals
//     announcement                  always                          `moving`, and the workers' `signal`
//     announcement                  a worker                        that of `acquire` and `invalidate`
//     half of `drainMs` later       a worker, an earlier run that   all
//                                   continues, and no `slowestMs`
//     before the hooks              a run that continues            all
//     before the hooks              a worker                        that of the finished runs
//     after a cancelled handoff     the ring has workers            all of the previous period
import type { Reason } from '../../../rings/ownership/index.js'
import type { Runtime } from '../../../runtime/index.js'
import type { RingSettings } from '../options/ring-settings.js'
import type { OwnedSlot } from './owned-slot.js'
import type { SlotWorkers } from './slot-workers.js'
import type { SlowHandlerAdvisor } from './slow-handler-advisor.js'
import type { StateTransfer } from './state-transfer.js'

interface AbortRulesDeps extends Pick<RingSettings, 'drainMs' | 'slowestMs'> {
  readonly advisor: SlowHandlerAdvisor
  readonly runtime: Pick<Runtime, 'now'>
  readonly stateTransfer: Pick<StateTransfer, 'settled'>
}

export class AbortRules {
  private readonly deps: AbortRulesDeps

  constructor(deps: AbortRulesDeps) {
    this.deps = deps
  }

  abortAtAnnouncement(own: OwnedSlot, reason: Reason, workers: Pick<SlotWorkers, 'has'>): void {
    own.abortMoving(reason)
    if (!workers.has(own)) return
    void this.abortAcquireWork(own, reason)
    if (this.deps.slowestMs === 0) void this.abortLongRuns(own, reason)
  }

  /** The hooks may await the background work of finished runs. */
  abortBeforeHooks(own: OwnedSlot): void {
    if (own.gate.hasActiveRuns) own.abort('moved')
    else if (own.hadWorker) own.abortCurrentContext(own.moving.reason as Reason)
  }

  /** The `acquire` hook runs again after a cancelled handoff, so what it started before must stop. */
  async abortPreviousPeriod(own: OwnedSlot): Promise<void> {
    const { drainMs, runtime } = this.deps
    await own.gate.waitForEarlierRuns(runtime.now() + drainMs)
    own.abort('moved')
  }

  /** The workers and hooks may await the work that `acquire` has started, but a running hook must finish. */
  private async abortAcquireWork(own: OwnedSlot, reason: Reason): Promise<void> {
    await this.deps.stateTransfer.settled(own.slot)
    own.hadWorker = true
    own.abortAcquireContext(reason)
  }

  /** Beside workers, a long run may be a loop that waits for its signal, and then needs time to stop. */
  private async abortLongRuns(own: OwnedSlot, reason: Reason): Promise<void> {
    const { advisor, drainMs, runtime } = this.deps
    if (await own.gate.waitForEarlierRuns(runtime.now() + drainMs / 2)) return
    if (!own.isGone) advisor.recordAbort()
    own.abort(reason)
  }
}
