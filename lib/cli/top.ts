import { printable } from '../base/printable.js'
import type { ClusterStatus } from '../cluster/index.js'
import { type Terminal, parseFlags, formatDuration, wrapText } from '../terminal/index.js'
import { fetchStatus, fetchStatuses } from './cluster-status.js'
import { outsideOptions } from './flags/key-files.js'
import { connectToMember } from './admin/member-client.js'
import { CONNECTION_FLAGS, MEMBER_HELP } from './admin/admin-client.js'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage } from '../base/error.js'
import { type StatusSummary, summaryOf, problemLines } from './status-summary.js'
import { renderStatus } from './status-view.js'

export const TOP_HELP: string = `gyre top — show the cluster's status, refreshed every second

${MEMBER_HELP}

Keyboard shortcuts:

  j, k, arrow keys      Scroll down or up by one member.
  space, b              Scroll down or up by ten members.
  g                     Scroll to the top.
  ?                     Show or hide this help.
  q, Ctrl-C             Quit. The exit code is 1 if the member has never responded.`

const REFRESH_MS = 1_000
/** The other members are queried less often in a large cluster, where each status is large too. */
const SURVEY_MS_PER_MEMBER = 100
/** Time after which the member is shown as not responding. */
const RESPONSE_TIMEOUT_MS = 3_000

/** The number of rows by which each key scrolls the member table. */
const STEPS: Readonly<Record<string, number>> = {
  j: 1,
  '\u001b[B': 1,
  k: -1,
  '\u001b[A': -1,
  ' ': 10,
  '\u001b[6~': 10,
  b: -10,
  '\u001b[5~': -10,
  g: -Infinity,
  '\u001b[H': -Infinity,
}

/** Runs `gyre top` and resolves with the exit code. */
export async function top(args: readonly string[], terminal: Terminal): Promise<number> {
  const values = parseFlags(args, CONNECTION_FLAGS)
  const member = connectToMember(values, RESPONSE_TIMEOUT_MS)
  const options = outsideOptions(values, terminal)
  const over = new AbortController()
  const signal = AbortSignal.any([terminal.interrupted, over.signal])
  let last: { readonly status: ClusterStatus; readonly at: number } | undefined
  let fault: string | undefined
  let [above, isHelp] = [0, false]
  const refresh = async (): Promise<void> => {
    try {
      last = { status: await fetchStatus(member, options), at: performance.now() }
      fault = undefined
    } catch (error) {
      fault = errorMessage(error)
    }
  }
  // Some problems are known only to the member that has them. A hung member must not delay the view.
  let others: readonly StatusSummary[] = []
  let surveyAt = 0
  const survey = async ({ members }: ClusterStatus): Promise<void> => {
    surveyAt = Infinity
    const statuses = await fetchStatuses(member, options, summaryOf).catch(() => undefined)
    others = statuses?.all.slice(1) ?? others
    surveyAt = performance.now() + SURVEY_MS_PER_MEMBER * members.length
  }
  const lines = (): string[] => {
    const { columns, rows = 0, hasColours } = terminal
    const silentMs = performance.now() - (last?.at ?? 0)
    const isSilent = fault !== undefined || silentMs > RESPONSE_TIMEOUT_MS
    if (isHelp) return TOP_HELP.split('\n')
    if (last === undefined) return wrapText(printable(fault ?? 'waiting for the member …'), columns)
    const { status } = last
    const notes = isSilent
      ? [noResponseNote(status, silentMs)]
      : problemLines([summaryOf(status), ...others])
    return renderStatus(status, notes, { columns, rows, hasColours, above })
  }
  const draw = (): void => {
    if (terminal.columns > 0) terminal.redraw(lines())
    else for (const line of lines()) terminal.out(line)
  }
  const release = terminal.keys?.((key) => {
    // In raw mode, Ctrl-C arrives as a key press instead of a signal.
    if (key === 'q' || key === '\u0003') return over.abort()
    isHelp = key === '?' && !isHelp
    above = Math.max(0, Math.min((last?.status.members.length ?? 1) - 1, above + (STEPS[key] ?? 0)))
    draw()
  })
  const pause = (): Promise<void> => sleep(REFRESH_MS, undefined, { signal }).catch(() => {})
  let pending: Promise<void> | undefined
  while (!signal.aborted) {
    pending ??= refresh().finally(() => (pending = undefined))
    await Promise.race([pending, pause()])
    if (last !== undefined && performance.now() >= surveyAt) void survey(last.status)
    draw()
    await pause()
  }
  release?.()
  return last === undefined ? 1 : 0
}

/**
 * Returns the warning to show when the monitored member has stopped responding. The warning
 * suggests another member to monitor instead.
 */
export function noResponseNote({ id, members }: ClusterStatus, silentMs: number): string {
  const other = members.find((one) => one.state === 'alive' && one.id !== id)
  const advice =
    other && `; to watch from ${other.id} instead, run: gyre top --member ${other.endpoint}`
  return `no response from ${id} for ${formatDuration(silentMs)}; showing its last known status${advice ?? ''}`
}
