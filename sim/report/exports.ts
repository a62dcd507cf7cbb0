import { STATE_NAMES } from '../../lib/membership/core/index.js'
import { failuresOf, formatFinding } from '../runs/failures.js'
import { tokenOf, type Outcome } from '../runs/outcome.js'
import { replayInstructions } from '../runs/token-file.js'
import type { Message, MessageRecorder } from './message-recorder.js'
import { escapeXml } from './escape-xml.js'
import { appliedFaults, lasts } from '../simulate/faults/fault-descriptions.js'

/** One test case in a JUnit XML report. */
export interface TestCase {
  readonly name: string
  /**
   * The rule that was violated and the details of the violation. It is absent if the test case
   * passed.
   */
  readonly failure?: { readonly rule: string; readonly details: string }
}

/**
 * Renders a run as JUnit XML, with one test case per failed check, or a single passing test case.
 */
export function junit(outcome: Outcome): string {
  const { plan, seed, violations, virtualMs } = outcome
  const name = `${plan.name} seed ${seed}`
  const again = `to reproduce: ${replayInstructions(tokenOf(outcome))}`
  const failures = failuresOf(violations).map(({ check, rule, found }): TestCase => {
    const details = [...found.map(formatFinding), again].join('\n')
    return { name: `${name} ${check}`, failure: { rule: `${check}: ${rule}`, details } }
  })
  return suite('gyre sim', failures.length > 0 ? failures : [{ name }], virtualMs)
}

/** Renders test cases as a JUnit XML document. */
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

/**
 * Renders a run as CSV with one row per virtual second. The `unwell` column counts nodes whose
 * local health score is above 0.
 */
export function csv({ measures }: Outcome): string {
  const { changes, falsePositives, bytes, datagrams, health } = measures
  const others = [falsePositives, bytes, datagrams, health].map(({ points }) => points)
  const rows = changes.points.map(([second, count], i) => {
    return [second, count, ...others.map((points) => points[i][1])].join(',')
  })
  return ['second,changes,false_positives,bytes,datagrams,unwell', ...rows, ''].join('\n')
}

/**
 * Renders a log for the ShiViz visualiser. Each event has two lines: the node with its vector
 * clock, and a description.
 */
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

/**
 * Renders a trace for Perfetto and chrome://tracing. Each node appears as a process, with a span
 * for every period in which it considered a peer suspect or faulty.
 */
export function perfetto(
  { stateChanges, faultSpans, processEvents, world }: MessageRecorder,
  outcome: Outcome,
): string {
  const endMs = outcome.virtualMs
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
  for (const { atMs, observer, subject, to } of stateChanges) {
    const key = `${observer} ${subject}`
    close(key, atMs)
    const name = `node-${subject} ${STATE_NAMES[to]}`
    if (to === 1 || to === 2) open.set(key, { name, fromMs: atMs, pid: observer, tid: subject })
  }
  for (const key of open.keys()) close(key, endMs)
  for (const { fault, faultSpan } of appliedFaults(faultSpans, outcome)) {
    const { name, fromMs, untilMs } = faultSpan
    const dur = lasts(fault) ? (Math.min(untilMs, endMs) - fromMs) * 1_000 : 0
    events.push({ ph: 'X', name, pid: world.nodes, tid: 0, ts: fromMs * 1_000, dur })
  }
  for (const { atMs, node, up } of processEvents) {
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

/**
 * Renders the recorded datagrams as a pcap file of raw IP packets (LINKTYPE_RAW), which Wireshark
 * can open.
 */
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

/**
 * Writes the IPv4 and UDP headers of one packet. The UDP checksum stays 0, which means that it is
 * not used.
 */
function writeIpHeaders(file: DataView, at: number, total: number, from: string, to: string): void {
  file.setUint16(at, 0x4500)
  file.setUint16(at + 2, total)
  file.setUint16(at + 8, 0x4011)
  file.setUint32(at + 12, address(from))
  file.setUint32(at + 16, address(to))
  let sum = 0
  for (let i = 0; i < 20; i += 2) sum += file.getUint16(at + i)
  // Fold the carry into the checksum twice, because the first fold can produce another carry.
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
