import type { Violation } from '../checks/index.js'
import { TEST } from '../runs/module-run.js'
import type { Outcome } from '../runs/outcome.js'
import { escapeXml } from './escape-xml.js'
import type { Message, MessageRecorder } from './message-recorder.js'
import { tableOf } from './table.js'

/**
 * Maximum number of messages in the diagram. Messages are labelled only if there are at most
 * `MAX_LABELS`.
 */
const MAX_MESSAGES = 60
const MAX_LABELS = 30
/** How far before the violation the diagram starts, in microseconds. */
const PAST_US = 2_000_000
const WIDTH = 720
const LEFT = 70
const ROW = 30

/**
 * Renders a space-time diagram of the messages that could have led to the first violation, or nothing
 * if there are none. Gossip does not explain an error that the user's code has thrown.
 */
export function causalDiagram({ violations }: Outcome, { messages }: MessageRecorder): string {
  const violation = violations.find(({ check, observer }) => observer >= 0 && check !== TEST)
  if (violation === undefined) return ''
  const end = violation.atMs * 1_000 + 1_000
  const past = causalPast(messages, violation.observer, end)
  if (past.length === 0) return ''
  const rows = past.map(({ sentAt, source, target, kind, length }) => {
    return [`${sentAt / 1_000} ms`, source, target, kind, `${length} bytes`]
  })
  const table = tableOf(['sent', 'from', 'to', 'kind', 'length'], rows)
  const list = `<details><summary>Show the ${past.length} messages as a table</summary>${table}</details>`
  return `<div class="scroll" tabindex="0">${diagram(violation, past, end)}</div>${list}`
}

function diagram(violation: Violation, past: readonly Message[], end: number): string {
  const { check, observer, subject, what } = violation
  const start = Math.min(...past.map(({ sentAt }) => sentAt))
  const x = (us: number): number => {
    return LEFT + ((WIDTH - LEFT - 20) * (us - start)) / Math.max(1, end - start)
  }
  const ends = past.flatMap(({ source, target }) => [source, target])
  const about = subject < 0 ? [] : [subject]
  const nodes = [...new Set([observer, ...about, ...ends])].toSorted((a, b) => a - b)
  const y = (node: number): number => 20 + ROW * nodes.indexOf(node)
  const lines = nodes.map((node) => {
    const role = node === observer ? ' failed' : node === subject ? ' subject' : ''
    return `<line class="node${role}" x1="${LEFT}" x2="${WIDTH - 10}" y1="${y(node)}" y2="${y(node)}"/>
      <text class="name${role}" x="${LEFT - 8}" y="${y(node) + 4}">node ${node}</text>`
  })
  const arrows = past.map(({ source, target, kind, sentAt, arrivedAt }) => {
    const [x1, y1, x2, y2] = [x(sentAt), y(source), x(arrivedAt), y(target)].map((at) =>
      at.toFixed(1),
    )
    const says = `${kind} from ${source} to ${target}, ${sentAt / 1_000} to ${arrivedAt / 1_000} ms`
    const middle = `x="${(x(sentAt) + x(arrivedAt)) / 2 + 4}" y="${(y(source) + y(target)) / 2}"`
    const label = past.length > MAX_LABELS ? '' : `<text class="kind" ${middle}>${kind}</text>`
    return `<line class="message" x1="${x1}" y1="${y1}" x2="${x2}" y2="${y2}"
      marker-end="url(#arrow)"><title>${escapeXml(says)}</title></line>${label}`
  })
  const height = ROW * nodes.length + 34
  const marks = [0, 0.25, 0.5, 0.75, 1].map((part) => {
    const at = start + part * (end - start)
    const anchor = part === 1 ? 'end' : part === 0 ? 'start' : 'middle'
    return `<text x="${x(at)}" y="${height - 6}" text-anchor="${anchor}">${Math.round(at / 1_000)} ms</text>`
  })
  const says = `Messages sent before check ${check} failed at node ${observer}${subject < 0 ? '' : ` (concerning node ${subject})`}`
  const box = `viewBox="0 0 ${WIDTH} ${height}" role="img" tabindex="0" aria-label="${escapeXml(says)}"`
  const arrow = 'viewBox="0 0 8 8" refX="8" refY="4" markerWidth="7" markerHeight="7" orient="auto"'
  const tip = `<title>${escapeXml(`${check}: ${what}`)}</title>`
  return `<svg class="causes" ${box}>
    <defs><marker id="arrow" ${arrow}><path d="M0 0 L8 4 L0 8z"/></marker></defs>
    ${lines.join('')}${arrows.join('')}
    <circle class="bad" cx="${x(end)}" cy="${y(observer)}" r="6">${tip}</circle>
    ${marks.join('')}</svg>`
}

/**
 * Returns the messages that could have influenced a node before `end`. These are the messages that
 * the node received and, recursively, the messages that their senders had received earlier.
 */
function causalPast(messages: readonly Message[], node: number, end: number): Message[] {
  const reachedBy = new Map<number, number>([[node, end]])
  const past: Message[] = []
  for (const message of messages.toSorted((a, b) => b.arrivedAt - a.arrivedAt)) {
    const { source, target, sentAt, arrivedAt } = message
    if (arrivedAt < end - PAST_US || past.length >= MAX_MESSAGES) break
    if (arrivedAt > (reachedBy.get(target) ?? -1)) continue
    past.push(message)
    reachedBy.set(source, Math.max(sentAt, reachedBy.get(source) ?? -1))
  }
  return past.toReversed()
}
