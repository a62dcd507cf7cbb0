import { printable } from '../../lib/base/printable.js'
import { truncate } from '../../lib/base/truncate.js'
import type { Plan } from '../plans/plan.js'
import { isUnderlyingFrame } from './thrown-violation.js'
import type { SimulatedWorld } from './world/simulated-world.js'
import { appliedFaults, describeFault, lasts } from './faults/fault-descriptions.js'
import { FaultRecorder } from './faults/fault-recorder.js'
import { plainText } from './plain-text.js'

/** The limits of the excerpt that a terminal shows. */
const MAX_NODES = 6
const MAX_LINES_PER_NODE = 10
const MAX_EVENTS = 20
const MAX_LINE_LENGTH = 300

/** The faults of a run and the output of its processes, in the order of virtual time. */
export interface RunLog {
  readonly entries: readonly LogEntry[]
  /** The number of earlier lines of output that have not been retained. */
  readonly dropped: number
}

export interface LogEntry {
  readonly atMs: number
  /** The node that has printed the text, or -1 if the text describes a fault or an exit. */
  readonly node: number
  readonly text: string
}

/**
 * Starts to observe a simulation. The returned function merges the faults, exits and output so far by
 * virtual time, and returns undefined if no process has run an entry file.
 */
export function recordLog(world: SimulatedWorld): (plan: Plan) => RunLog | undefined {
  const recorder = new FaultRecorder(world)
  const exits: LogEntry[] = []
  world.observe(recorder)
  world.supervisor.onExit = (node, code) => {
    exits.push(eventAt(world.now, `node ${node} exits with code ${code}`))
  }
  return (plan) => {
    if (world.entries === 0) return undefined
    const faults = appliedFaults(recorder.faultSpans, { plan, injected: world.injected.all })
    const events = faults.flatMap(({ fault, faultSpan: { fromMs, untilMs } }) => {
      const text = describeFault(fault, plan)
      const hasEnded = lasts(fault) && untilMs <= world.now
      return [eventAt(fromMs, text)].concat(hasEnded ? eventAt(untilMs, `ended: ${text}`) : [])
    })
    const { lines, dropped } = world.output
    const printed = lines.filter(({ text }) => !isUnderlyingFrame(plainText(text)))
    const entries = [...events, ...printed, ...exits].toSorted((a, b) => a.atMs - b.atMs)
    return { entries, dropped }
  }
}

function eventAt(atMs: number, text: string): LogEntry {
  return { atMs, node: -1, text }
}

/** Returns the time, the source and the text of an entry. */
export function cellsOf({ atMs, node, text }: LogEntry): [string, string, string] {
  return [`${(atMs / 1_000).toFixed(3)} s`, node < 0 ? 'fault' : `node ${node}`, plainText(text)]
}

/** Formats the end of a log. Each node has its own share, so a noisy node cannot hide the failed one. */
export function logExcerpt({ entries, dropped }: RunLog, failedNode: number): string[] {
  const room = new Map([
    [failedNode, 2 * MAX_LINES_PER_NODE],
    [-1, MAX_EVENTS],
  ])
  const shown = entries.toReversed().filter(({ node }) => {
    const left = room.get(node) ?? (room.size > MAX_NODES ? 0 : MAX_LINES_PER_NODE)
    if (left > 0) room.set(node, left - 1)
    return left > 0
  })
  if (shown.length === 0) return []
  const omitted = dropped + entries.length - shown.length
  const lines = shown.toReversed().map((entry) => {
    const [time, source, text] = cellsOf(entry)
    return `${time.padStart(11)}  ${source.padEnd(7)} ${printable(truncate(text, MAX_LINE_LENGTH))}`
  })
  const note = omitted > 0 ? ` (lines omitted: ${omitted})` : ''
  return [`Faults and the last output of each node${note}:`, ...lines]
}
