import { STATE_NAMES } from '../../lib/core/index.js'
import { failuresOf, formatFinding } from '../runs/failures.js'
import { tokenOf, type Outcome } from '../runs/outcome.js'
import type { Message, MessageRecorder } from './message-recorder.js'

/** Test case of JUnit. */
export interface TestCase {
  readonly name: string
  /** The rule that was broken, and all that is known of it. */
  readonly failure?: { readonly rule: string; readonly details: string }
}

/** JUnit: a test case for each check that failed, or one that passed. */
export function junit(outcome: Outcome): string {
  const { plan, seed, violations, virtualMs } = outcome
  const name = `${plan.name} seed ${seed}`
  const again = `again: gyre sim replay ${tokenOf(outcome)}`
  const failures = failuresOf(violations).map(({ check, rule, found }): TestCase => {
    const details = [...found.map(formatFinding), again].join('\n')
    return { name: `${name} ${check}`, failure: { rule: `${check}: ${rule}`, details } }
  })
  return suite('gyre sim', failures.length > 0 ? failures : [{ name }], virtualMs)
}

/** The file of a test suite. */
export function suite(name: string, cases: readonly TestCase[], virtualMs: number): string {
  const lines = cases.map(({ name: one, failure }) => {
    const open = `  <testcase classname="gyre.sim" name="${escapeXml(one)}"`
    if (failure === undefined) return `${open}/>`
    const { rule, details } = failure
    return `${open}><failure message="${escapeXml(rule)}">${escapeXml(details)}</failure></testcase>`
  })
  const failed = cases.filter(({ failure }) => failure !== undefined).length
  const counts = `tests="${cases.length}" failures="${failed}" time="${virtualMs / 1_000}"`
  const head = `<testsuite name="${escapeXml(name)}" ${counts}>`
  return `${['<?xml version="1.0" encoding="UTF-8"?>', head, ...lines, '</testsuite>'].join('\n')}\n`
}

/** One line a second: changes of views, false positives, bytes, datagrams, unwell nodes. */
export function csv({ measures }: Outcome): string {
  const { changes, falsePositives, bytes, datagrams, health } = measures
  const others = [falsePositives, bytes, datagrams, health].map(({ points }) => points)
  const rows = changes.points.map(([second, count], i) => {
    return [second, count, ...others.map((points) => points[i][1])].join(',')
  })
  return ['second,changes,false_positives,bytes,datagrams,unwell', ...rows, ''].join('\n')
}

/** A log for ShiViz: two lines an event, the first with the vector clock of its node. */
export function shiviz({ messages, world }: MessageRecorder): string {
  const clocks = Array.from({ length: world.nodes }, () => new Map<number, number>())
  const events = messages.flatMap((message) => {
    const sent = { at: message.sentAt, node: message.source, message, arrives: false }
    const arrived = { at: message.arrivedAt, node: message.target, message, arrives: true }
    return message.arrivedAt < 0 ? [sent] : [sent, arrived]
  })
  const carried = new Map<Message, Map<number, number>>()
  const lines = ['(?<host>\\S*) (?<clock>{.*})\\n(?<event>.*)', '']
  for (const { node, message, arrives } of events.toSorted((a, b) => a.at - b.at)) {
    const clock = clocks[node]
    clock.set(node, (clock.get(node) ?? 0) + 1)
    for (const [other, count] of (arrives && carried.get(message)) || []) {
      if (other !== node) clock.set(other, Math.max(count, clock.get(other) ?? 0))
    }
    if (!arrives) carried.set(message, new Map(clock))
    const vector = Object.fromEntries([...clock].map(([other, count]) => [`node-${other}`, count]))
    const peer = arrives ? `from node-${message.source}` : `to node-${message.target}`
    lines.push(`node-${node} ${JSON.stringify(vector)}`, `${message.kind} ${peer}`)
  }
  return `${lines.join('\n')}\n`
}

/** A trace for Perfetto and chrome://tracing: a process for each node, what it holds of others. */
export function perfetto(
  { stateChanges: shifts, faultSpans: bands, processEvents: lives, world }: MessageRecorder,
  endMs: number,
): string {
  const events: object[] = []
  const open = new Map<string, { name: string; fromMs: number; pid: number; tid: number }>()
  for (let pid = 0; pid < world.nodes; pid++) {
    events.push({ ph: 'M', name: 'process_name', pid, tid: 0, args: { name: `node-${pid}` } })
  }
  const close = (key: string, atMs: number): void => {
    const slice = open.get(key)
    open.delete(key)
    if (slice === undefined) return
    const { name, fromMs, pid, tid } = slice
    events.push({ ph: 'X', name, pid, tid, ts: fromMs * 1_000, dur: (atMs - fromMs) * 1_000 })
  }
  for (const { atMs, observer, subject, to } of shifts) {
    const key = `${observer} ${subject}`
    close(key, atMs)
    const name = `node-${subject} ${STATE_NAMES[to]}`
    if (to === 1 || to === 2) open.set(key, { name, fromMs: atMs, pid: observer, tid: subject })
  }
  for (const key of open.keys()) close(key, endMs)
  for (const { name, fromMs, untilMs } of bands) {
    const dur = (Math.min(untilMs, endMs) - fromMs) * 1_000
    events.push({ ph: 'X', name, pid: world.nodes, tid: 0, ts: fromMs * 1_000, dur })
  }
  for (const { atMs, node, up } of lives) {
    events.push({
      ph: 'i',
      s: 'p',
      name: up ? 'starts' : 'ends',
      pid: node,
      tid: 0,
      ts: atMs * 1_000,
    })
  }
  return JSON.stringify({ displayTimeUnit: 'ms', traceEvents: events })
}

/** The datagrams as a capture of raw IP packets (LINKTYPE_RAW), which Wireshark opens. */
export function pcap({ messages, world }: MessageRecorder): Uint8Array {
  const HEADERS = 28
  const kept = messages.filter(({ bytes }) => bytes !== undefined)
  const size = kept.reduce((sum, { length }) => sum + 16 + HEADERS + length, 24)
  const file = new DataView(new ArrayBuffer(size))
  const head = [0xa1b2c3d4, (2 << 16) | 4, 0, 0, 65_535, 101]
  head.forEach((word, i) => file.setUint32(4 * i, word))
  let at = 24
  for (const { source, target, length, sentAt, bytes } of kept) {
    const total = HEADERS + length
    const record = [Math.floor(sentAt / 1e6), sentAt % 1e6, total, total]
    record.forEach((word, i) => file.setUint32(at + 4 * i, word))
    at += 16
    writeIpHeaders(file, at, total, world.endpointOf(source), world.endpointOf(target))
    new Uint8Array(file.buffer).set(bytes as Uint8Array, at + HEADERS)
    at += total
  }
  return new Uint8Array(file.buffer)
}

/** The headers of IPv4 and UDP; a checksum of 0 says that there is none. */
function writeIpHeaders(file: DataView, at: number, total: number, from: string, to: string): void {
  file.setUint16(at, 0x4500)
  file.setUint16(at + 2, total)
  file.setUint16(at + 8, 0x4011)
  file.setUint32(at + 12, address(from))
  file.setUint32(at + 16, address(to))
  let sum = 0
  for (let i = 0; i < 20; i += 2) sum += file.getUint16(at + i)
  // The sum of ten words has at most four carry bits; adding those can carry one more.
  sum = (sum & 0xffff) + (sum >>> 16)
  sum = (sum & 0xffff) + (sum >>> 16)
  file.setUint16(at + 10, ~sum & 0xffff)
  file.setUint16(at + 20, 7_946)
  file.setUint16(at + 22, 7_946)
  file.setUint16(at + 24, total - 20)
}

function address(endpoint: string): number {
  const parts = endpoint.split(':')[0].split('.').map(Number)
  return parts.reduce((word, part) => word * 256 + part, 0)
}

/** Characters that XML has not, or that would change how others are read. */
const CONTROLS = /[^\P{Cc}\t\n]|[\p{Cs}\u202a-\u202e\u2066-\u2069\ufffe\uffff]/gu

/** Text that may stand in XML or HTML: what would not be text there is shown by its code. */
export function escapeXml(text: string): string {
  const entities: Record<string, string> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' }
  const plain = text.replaceAll(CONTROLS, (one) => {
    return `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`
  })
  return plain.replaceAll(/[&<>"]/g, (sign) => entities[sign])
}
