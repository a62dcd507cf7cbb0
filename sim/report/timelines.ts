import { FAULTY, STATE_NAMES, SUSPECT } from '../../lib/membership/core/index.js'
import type { Outcome } from '../runs/outcome.js'
import { escapeXml } from './escape-xml.js'
import { formatNodeList, appliedFaults, type AppliedFault } from './fault-descriptions.js'
import type { MessageRecorder } from './message-recorder.js'

/** Maximum number of rows in a timeline. */
const MAX_ROWS = 64

/** One bar in a timeline row. `look` is its CSS class and `says` is its tooltip. */
interface Bar {
  readonly fromMs: number
  readonly untilMs: number
  readonly look: string
  readonly says: string
  /** The intensity of the bar's colour, from 0 to 1. */
  readonly shade?: number
}

/** Renders a timeline that shows when each fault was active. */
export function faultTimeline(
  { plan, preludeMs, virtualMs }: Outcome,
  { faultSpans }: MessageRecorder,
): string {
  if (faultSpans.length === 0) return '<p>No faults.</p>'
  // Repeated faults of the same kind on the same targets share one row.
  const bars = new Map<string, Bar[]>()
  for (const one of appliedFaults(faultSpans, { plan, preludeMs })) {
    const { name: kind, fromMs, untilMs } = one.faultSpan
    const end = Math.min(untilMs, virtualMs)
    const name = `${kind} ${targetLabel(one)}`
    const says = `${name}: ${seconds(fromMs)} to ${seconds(end)}`
    bars.set(name, [...(bars.get(name) ?? []), { fromMs, untilMs: end, look: 'fault', says }])
  }
  const rows = [...bars].slice(0, MAX_ROWS).map(([name, all]) => row(name, all, virtualMs))
  const more =
    bars.size > MAX_ROWS ? `<p>Showing the first ${MAX_ROWS} of ${bars.size} faults.</p>` : ''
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
 * node suspect or faulty.
 */
export function stateTimeline(
  { plan, virtualMs }: Outcome,
  { stateChanges }: MessageRecorder,
): string {
  const count = Math.min(plan.nodes, MAX_ROWS)
  const others = Math.max(1, plan.nodes - 1)
  const rows = Array.from({ length: count }, (_, subject) => {
    const bars = [SUSPECT, FAULTY].flatMap((state) => {
      return spansInState(state, subject, stateChanges, virtualMs).map(
        ({ fromMs, untilMs, holders }): Bar => {
          const when = `${seconds(fromMs)} to ${seconds(untilMs)}`
          const held = state === FAULTY ? 'declared dead' : 'suspected'
          const says = `node ${subject}: ${held} by ${holders} of ${others}, ${when}`
          return { fromMs, untilMs, look: STATE_NAMES[state], says, shade: holders / others }
        },
      )
    })
    return row(String(subject), bars, virtualMs, 'thin')
  })
  const legend = `<p class="legend"><span class="suspect">suspected</span>
    <span class="faulty">declared dead</span> A stronger colour means that more members held this view.</p>`
  const more = plan.nodes > count ? `<p>Showing the first ${count} of ${plan.nodes} nodes.</p>` : ''
  return legend + rows.join('') + scale(virtualMs) + more
}

interface StateSpan {
  readonly fromMs: number
  readonly untilMs: number
  readonly holders: number
}

/**
 * Returns the time spans in which at least one observer saw `subject` in the given state, each with
 * the number of such observers.
 */
function spansInState(
  state: number,
  subject: number,
  stateChanges: MessageRecorder['stateChanges'],
  endMs: number,
): StateSpan[] {
  const holders = new Set<number>()
  const spans: StateSpan[] = []
  let fromMs = 0
  const close = (untilMs: number): void => {
    if (holders.size > 0 && untilMs > fromMs) spans.push({ fromMs, untilMs, holders: holders.size })
    fromMs = untilMs
  }
  for (const { subject: of, observer, to, atMs } of stateChanges) {
    if (of !== subject || observer === subject) continue
    if ((to === state) === holders.has(observer)) continue
    close(atMs)
    if (to === state) holders.add(observer)
    else holders.delete(observer)
  }
  close(endMs)
  return spans
}

function row(name: string, bars: readonly Bar[], endMs: number, look = ''): string {
  const inside = bars.map(({ fromMs, untilMs, look: kind, says, shade = 1 }) => {
    const [left, width] = [fromMs, untilMs - fromMs].map((ms) => ((100 * ms) / endMs).toFixed(2))
    const place = `left:${left}%;width:${width}%;opacity:${(0.25 + 0.75 * shade).toFixed(2)}`
    const times = `data-from="${fromMs / 1_000}" data-until="${untilMs / 1_000}"`
    return `<i class="${kind}" ${times} style="${place}" title="${escapeXml(says)}"></i>`
  })
  const lane = `<div class="lane">${inside.join('')}</div>`
  return `<div class="track ${look}"><span>${escapeXml(name)}</span>${lane}</div>`
}

function scale(endMs: number): string {
  const end = seconds(endMs)
  const marks = `<b class="from">0 s</b><b class="until">${end}</b>`
  return `<div class="track scale"><span></span><div>${marks}</div></div>`
}

export function seconds(ms: number): string {
  return `${Number((ms / 1_000).toFixed(2))} s`
}
