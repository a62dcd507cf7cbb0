import { GyreError } from '../../../base/error.js'
import type { AdapterProblem, AdapterStatus, Cluster } from '../../../index.js'
import type { Loss, Replica } from '../replication/index.js'
import { listIds } from './replica-name.js'
import type { TableSettings } from './table-settings.js'

/** How long a loss is listed among the member's problems. */
const PROBLEM_MS = 3_600_000

const REASONS = {
  emptied: 'all members that held a copy are gone, and the slots have restarted empty',
  diverged:
    'this member served them while it was separated from the rest of the store, and the writes of that period were discarded',
  superseded:
    "another process has taken over this member's id, and the writes that no other member has are discarded",
  discarded:
    'this member is leaving with the last copy, which the remaining hosts have not taken over',
} as const

const pendingReports = new WeakMap<Cluster, Set<() => void>>()

/** All tables of a member share one event listener, because Node.js warns of more than ten. */
function pendingReportsOf(cluster: Cluster): Set<() => void> {
  const reports = pendingReports.get(cluster) ?? new Set<() => void>()
  if (!pendingReports.has(cluster)) cluster.on('superseded', () => reports.forEach((one) => one()))
  pendingReports.set(cluster, reports)
  return reports
}

/** Reports certain and possible losses as faults, counters and status problems. */
export class LossReporter {
  private readonly settings: TableSettings
  private readonly counters = { slotsLost: 0, possibleLosses: 0 }
  /** The latest problem of each kind, by its code. */
  private readonly problems = new Map<string, readonly [problem: AdapterProblem, at: number]>()

  constructor(settings: TableSettings) {
    this.settings = settings
  }

  report({ slots, reason, voters = [] }: Loss): void {
    if (reason === 'uncertain') this.reportPossibleLoss(slots, voters)
    else this.reportLoss(slots, REASONS[reason])
  }

  /**
   * Reports the slots whose only copy is closing, if the reason is that this member has been
   * superseded. A member emits that event immediately after it has closed its rings.
   */
  reportIfSuperseded({ view, name }: Replica): void {
    const { cluster, ring } = this.settings
    const slots = (view?.slots ?? []).flatMap(({ holders }, slot) => {
      return holders.every((holder) => holder === name) ? [slot] : []
    })
    if (slots.length === 0) return
    const report = (): void => this.reportLoss(slots, REASONS.superseded)
    const reports = pendingReportsOf(cluster).add(report)
    ring.peers.clock.soon(() => reports.delete(report))
  }

  /**
   * Reports the slots that this leaving member could not hand over. Another leaving member has a copy
   * of the `shared` slots, and may still pass that copy on.
   */
  reportDiscarded(slots: readonly number[], shared: readonly number[]): void {
    const { ring, type } = this.settings
    if (slots.length > 0) this.reportLoss(slots, REASONS.discarded)
    if (shared.length === 0) return
    const message = `the memory store of "${type}" may lose data in ${shared.length} of ${ring.slots} slots: all members with a copy are leaving, and the remaining hosts have not taken it over`
    ring.peers.fault(new GyreError('POSSIBLE_LOSS', message, { ring: ring.name, slots: shared }))
  }

  /** Removes the problems, because an operator has dealt with them. Returns whether there were any. */
  acknowledge(): boolean {
    const hadProblems = this.status().problems?.length !== 0
    this.problems.clear()
    return hadProblems
  }

  status(): AdapterStatus {
    const { ring, type } = this.settings
    const now = ring.peers.clock.now()
    const recent = [...this.problems.values()].filter(([, at]) => now - at < PROBLEM_MS)
    const problems = recent.map(([problem, at]) => Object.assign({ sinceMs: now - at }, problem))
    return { adapter: 'entities', name: type, counters: { ...this.counters }, problems }
  }

  private reportLoss(slots: readonly number[], reason: string): void {
    const { ring, type } = this.settings
    this.counters.slotsLost += slots.length
    this.emit('STATE_LOST', slots, {
      code: 'ENTITIES_LOST',
      message: `the memory store of "${type}" has lost data in ${slots.length} of ${ring.slots} slots: ${reason}`,
      effect: 'Acknowledged changes to the entities in these slots are gone.',
      help: 'Restore the entities from the latest export, or repeat the lost calls. The runbook explains how to prevent a recurrence.',
      urgent: true,
      alert: 'GyreEntitiesLost',
    })
  }

  private reportPossibleLoss(slots: readonly number[], voters: readonly string[]): void {
    const { cluster, type } = this.settings
    const message = `the memory store of "${type}" continues without the members ${listIds(voters)}, which were out of contact; any writes that they acknowledged during that time are lost`
    this.counters.possibleLosses++
    cluster.log('warn', { event: 'entities-takeover', type }, message)
    this.emit('POSSIBLE_LOSS', slots, {
      code: 'POSSIBLE_LOSS',
      message,
      effect: 'Entities may have returned to an earlier state.',
      help: 'Find out whether those members served calls after the contact was lost. If they are still running, reconnect them.',
      urgent: true,
      alert: 'GyrePossibleLoss',
    })
  }

  private emit(code: GyreError['code'], slots: readonly number[], problem: AdapterProblem): void {
    const { ring } = this.settings
    this.problems.set(problem.code, [problem, ring.peers.clock.now()])
    ring.peers.fault(new GyreError(code, problem.message, { ring: ring.name, slots }))
  }
}
