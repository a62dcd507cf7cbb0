import { FAULTY, STATE_NAMES, SUSPECT } from '../../lib/membership/core/index.js'
import { type StepCounter, counterOf } from '../checks/step-counter.js'
import type { Outcome } from '../runs/outcome.js'
import {
  formatNodeList,
  appliedFaults,
  lasts,
  type AppliedFault,
} from '../simulate/faults/fault-descriptions.js'
import type { MessageRecorder } from './message-recorder.js'
import { type Bar, coarsen, during, lane, nodeRows, row, scale } from './timeline-rows.js'

const MAX_FAULT_ROWS = 64

/** Returns a bar for each fault, with the name of its row. An instantaneous fault has no length. */
export function faultBars(
  outcome: Outcome,
  { faultSpans }: MessageRecorder,
): (Bar & { readonly name: string })[] {
  return appliedFaults(faultSpans, outcome).map((one) => {
    const { fault, faultSpan } = one
    const { fromMs } = faultSpan
    const untilMs = lasts(fault) ? Math.min(faultSpan.untilMs, outcome.virtualMs) : fromMs
    const name = fault.kind === 'rule' ? 'custom rule' : `${fault.kind} ${targetLabel(one)}`
    return { name, fromMs, untilMs, look: 'fault', says: `${name}: ${during({ fromMs, untilMs })}` }
  })
}

/** Renders a timeline that shows when each fault was active, or nothing if there was none. */
export function faultTimeline(outcome: Outcome, recorder: MessageRecorder): string {
  const { virtualMs } = outcome
  // Repeated faults of the same kind on the same targets share one row.
  const bars = new Map<string, Bar[]>()
  for (const bar of faultBars(outcome, recorder))
    bars.set(bar.name, [...(bars.get(bar.name) ?? []), bar])
  if (bars.size === 0) return ''
  const rows = [...bars]
    .slice(0, MAX_FAULT_ROWS)
    .map(([name, all]) => row(name, lane(all, virtualMs)))
  const more =
    bars.size > rows.length ? `<p>Showing the first ${rows.length} of ${bars.size} faults.</p>` : ''
  return rows.join('') + scale(virtualMs) + more
}

/** Returns a short label for the targets of a fault, such as `0–3`, `0 | 1–7` or `1 → all`. */
function targetLabel({ fault: { nodes = [], groups, from, to } }: AppliedFault): string {
  if (nodes.length > 0) return formatNodeList(nodes)
  if (groups !== undefined) return groups.map(formatNodeList).join(' | ')
  return [from, to].map((set) => (set === undefined ? 'all' : formatNodeList(set))).join(' → ')
}

/**
 * Renders a timeline with one row per node. Each row shows how many other members considered the
 * node suspect or faulty. Renders nothing if no member ever did.
 */
export function stateTimeline({ plan, virtualMs }: Outcome, recorder: MessageRecorder): string {
  const others = Math.max(1, plan.nodes - 1)
  const states = [SUSPECT, FAULTY].map((state) => ({
    state,
    counters: countHolders(state, recorder),
  }))
  if (states.every(({ counters }) => counters.size === 0)) return ''
  const barsOf = (node: number): Bar[] =>
    states.flatMap(({ state, counters }) => {
      const held = state === FAULTY ? 'declared dead' : 'suspected'
      return coarsen(counters.get(node)?.spans(virtualMs) ?? [], virtualMs).map(
        ({ fromMs, untilMs, count }) => {
          const says = `node ${node}: ${held} by ${count} of ${others}, ${during({ fromMs, untilMs })}`
          return { fromMs, untilMs, look: STATE_NAMES[state], says, share: count / others }
        },
      )
    })
  const legend = `<p class="legend"><span class="suspect">suspected</span>
    <span class="faulty">declared dead</span> A stronger colour means that more members held this view.</p>`
  return legend + nodeRows(plan.nodes, barsOf, virtualMs) + scale(virtualMs)
}

/** Counts for each node the running members that see it in a state. A view ends with its process. */
function countHolders(
  state: number,
  { stateChanges, processEvents }: MessageRecorder,
): Map<number, StepCounter> {
  const counters = new Map<number, StepCounter>()
  const views = new Map<number, Set<number>>()
  const update = (atMs: number, observer: number, subject: number, holds: boolean): void => {
    const view = views.get(observer) ?? new Set()
    if (observer === subject || holds === view.has(subject)) return
    if (holds) views.set(observer, view.add(subject))
    else view.delete(subject)
    counterOf(counters, subject).add(atMs, holds ? 1 : -1)
  }
  let next = 0
  const replayUpTo = (end: number): void => {
    for (; next < end; next++) {
      const { atMs, observer, subject, to } = stateChanges[next]
      update(atMs, observer, subject, to === state)
    }
  }
  for (const { atMs, node, changes } of processEvents.filter(({ up }) => !up)) {
    replayUpTo(changes)
    for (const subject of views.get(node) ?? []) update(atMs, node, subject, false)
  }
  replayUpTo(stateChanges.length)
  return counters
}
