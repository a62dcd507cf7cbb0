import { JSON_FLAGS } from './cluster-status.js'
import { jsonLine, printable } from '../base/printable.js'
import { askExplanation } from '../cluster/index.js'
import { type Terminal, rejectPositionals, parse, formatDuration } from '../terminal/index.js'
import type { Explanation, MemberEvent } from '../index.js'
import { outsideOptions } from './flags/key-files.js'
import { connectToMember } from './admin/member-client.js'
import { MEMBER_HELP } from './admin/admin-client.js'
import { encodeSegment } from './admin/admin-commands.js'

export const EXPLAIN_HELP: string = `gyre explain [ID] — explain a member's state (alive, suspect, faulty or left)

Prints recent probes and suspicions for member ID, as recorded by the queried member.

  ID                    Id of the member to explain (default: the queried member).
${MEMBER_HELP}
  --json                Print the explanation as one JSON object.

The exit code is 1 if the member is unknown.`

/**
 * Runs `gyre explain`. Resolves with exit code 1 if the queried member does not know the given id.
 */
export async function explain(args: readonly string[], terminal: Terminal): Promise<number> {
  const { values, positionals } = parse(args, JSON_FLAGS)
  const [about = '', ...others] = positionals
  rejectPositionals(others)
  const options = outsideOptions(values, terminal)
  const member = connectToMember(values)
  const explanation = await member.ask(
    (endpoint) => askExplanation(endpoint, options, about),
    `explain/${encodeSegment(about)}`,
    'events',
  )
  if (values.json) terminal.out(jsonLine(explanation))
  else for (const line of explanationLines(explanation)) terminal.out(printable(line))
  return explanation.state === 'absent' ? 1 : 0
}

/** Formats an explanation as human-readable lines. */
export function explanationLines(explanation: Explanation): string[] {
  const { id, state, suspicion, events } = explanation
  if (state === 'absent')
    return [`member "${id}" is unknown; run 'gyre status' to list the known members`]
  const lines = [reasonOf(explanation)]
  if (suspicion !== undefined) {
    const { agoMs, leftMs, accusers } = suspicion
    const rest = `the member will be declared faulty in ${Math.max(0, leftMs)} ms unless it refutes the suspicion`
    lines.push(`suspected ${agoMs} ms ago by ${accusers.join(', ')}; ${rest}`)
  }
  const earlier = events.length - EVENTS_SHOWN
  if (earlier > 0) lines.push(`  ${earlier} earlier events are omitted; use --json to see them`)
  const last = events.slice(-EVENTS_SHOWN)
  const width = Math.max(...last.map(({ agoMs }) => formatAge(agoMs).length))
  return [...lines, ...last.map((event) => eventLine(event, width))]
}

const EVENTS_SHOWN = 12

/**
 * Events that indicate why a member failed, with their meanings. The most conclusive event comes
 * first.
 */
const CAUSES: readonly (readonly [MemberEvent['what'], string])[] = [
  ['streams refused', 'its host refuses connections, so the process has exited'],
  ['stream unanswered', 'its machine or the network is down'],
  ['gave no answer', 'it did not respond to probes'],
]

/**
 * Returns one sentence that describes a member's state and the most likely reason for that state.
 */
function reasonOf({ id, state, degraded, events }: Explanation): string {
  const began = events.findLast(({ what }) => what === 'declared faulty')
  const isSince = state === 'faulty' && began !== undefined
  const standing = isSince
    ? `has been faulty for ${formatDuration(began.agoMs)}`
    : state === 'left'
      ? 'has left'
      : `is ${state}`
  const recent = events.slice(events.findLastIndex(({ what }) => what === 'answered') + 1)
  const sign = CAUSES.find(([sought]) => recent.some(({ what }) => what === sought))
  const isIll = state === 'faulty' || state === 'suspect'
  const why = isIll && sign !== undefined ? `: ${sign[1]}` : ''
  return `${id} ${standing}${degraded ? ' and reports that it is slow' : ''}${why}`
}

/**
 * Formats an event's age. Recent events are shown in milliseconds, so that their timing can be
 * compared.
 */
function formatAge(ms: number): string {
  return ms < 10_000 ? `${ms} ms` : formatDuration(ms)
}

/**
 * The placeholder that appears instead of an id when the queried member cannot identify another
 * member.
 */
const UNKNOWN = '?'

function eventLine({ agoMs, what, by, rttMs }: MemberEvent, width: number): string {
  const isNamed = by !== undefined && by !== UNKNOWN
  const detail = isNamed ? `: ${by}` : rttMs !== undefined ? ` in ${rttMs} ms` : ''
  return `  ${formatAge(agoMs).padStart(width)} ago  ${what}${detail}`
}
