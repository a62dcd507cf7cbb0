import type { OwnershipHistory } from '../checks/rings/ownership-history.js'
import type { CountSpan, StepCounter } from '../checks/step-counter.js'
import type { Outcome } from '../runs/outcome.js'
import { type Bar, coarsen, during, isDense, lane, nodeRows, row, scale } from './timeline-rows.js'

/** With more starts and ends of faults than this, their lines would hide the timeline. */
const MAX_GUIDES = 24

/** Renders how many slots each node owned over time, and how many slots had no owner or two. */
export function ringTimeline(
  history: OwnershipHistory,
  { plan, virtualMs }: Outcome,
  faults: readonly Bar[],
): string {
  const spansOf = (counter?: StepCounter): CountSpan[] =>
    coarsen(counter?.spans(Math.min(virtualMs, history.closedMs)) ?? [], virtualMs)
  const total = (name: string, look: string, counter: StepCounter): string => {
    const spans = spansOf(counter)
    const most = peakOf(spans)
    const extent = look === 'transit' ? '' : most === 0 ? ': never' : `: up to ${most}`
    return row(name + extent, lane(barsOf(name, look, spans, most), virtualMs), 'total')
  }
  const owned = Array.from({ length: plan.nodes }, (_, node) => spansOf(history.owned.get(node)))
  const peak = peakOf(owned.flat())
  const nodeBars = (node: number): Bar[] => [
    ...barsOf(`node ${node}`, 'owned', owned[node], peak),
    ...barsOf(
      `node ${node}, also owned by another node`,
      'contested',
      spansOf(history.contested.get(node)),
      peak,
    ),
  ]
  const guides = guidesOf(faults)
  const legend = isDense(plan.nodes)
    ? `Each node is one thin line. A stronger colour means more slots, up to ${peak}.`
    : 'The numbers count slots.'
  return [
    `<p class="hint">${legend}${spansOf(history.dual).length > 0 ? ' Red slots have two owners.' : ''}${guides.length > 0 ? ' Dashed lines mark the faults.' : ''}</p>`,
    '<div class="ring">',
    total('two owners', 'dual', history.dual),
    total('no owner', 'unowned', history.unowned),
    total('opening or handoff', 'transit', history.inTransit),
    nodeRows(plan.nodes, nodeBars, virtualMs),
    row('', lane(guides, virtualMs), 'guides'),
    '</div>',
    scale(virtualMs),
  ].join('')
}

function barsOf(name: string, look: string, spans: readonly CountSpan[], peak: number): Bar[] {
  return spans.map(({ fromMs, untilMs, count }) => {
    const says = `${name}: ${count} ${count === 1 ? 'slot' : 'slots'}, ${during({ fromMs, untilMs })}`
    return { fromMs, untilMs, look: `slots ${look}`, says, share: count / peak, label: `${count}` }
  })
}

function peakOf(spans: readonly CountSpan[]): number {
  return spans.reduce((peak, { count }) => Math.max(peak, count), 0)
}

function guidesOf(faults: readonly Bar[]): Bar[] {
  const times = new Set(faults.flatMap(({ fromMs, untilMs }) => [fromMs, untilMs]))
  if (times.size > MAX_GUIDES) return []
  return Array.from(times, (atMs) => ({ fromMs: atMs, untilMs: atMs, look: 'guide', says: '' }))
}
