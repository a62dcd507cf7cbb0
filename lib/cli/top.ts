import { printable } from '../base/printable.js'
import type { ClusterStatus } from '../cluster/index.js'
import { type Terminal, parseFlags, spanSaid } from '../terminal/index.js'
import { MEMBER_FLAGS, statusFrom } from './cluster-status.js'
import { outsideOptions } from './key-files.js'
import { AskedMember } from './admin/member-client.js'
import { PLACE_HELP, placeIn } from './admin/admin-client.js'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage } from '../base/error.js'
import { summaryOf, troubleLines } from './status-summary.js'
import { linesOf, wrapped } from './status-view.js'

export const TOP_HELP: string = `gyre top — members and rings, live

${PLACE_HELP}
  --key-file FILE       the cluster's keys, one a line, if it has any
  --cluster NAME        the cluster's name (default gyre)

  q, Ctrl-C             end
  j, k, arrows          the next members, those before; a page: space, b
  ?                     these keys`

const EVERY_MS = 1_000
/** Time-out for the answer of a member. */
const SILENT_MS = 3_000

/** Members by which a key moves the window; a page: as many as are shown. */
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

/** `gyre top`. Resolves with the exit code. */
export async function top(args: readonly string[], terminal: Terminal): Promise<number> {
  const values = parseFlags(args, MEMBER_FLAGS)
  const member = new AskedMember(placeIn(values), SILENT_MS)
  const ours = outsideOptions(values, terminal)
  const over = new AbortController()
  const signal = AbortSignal.any([terminal.interrupted, over.signal])
  let last: { readonly told: ClusterStatus; readonly at: number } | undefined
  let fault: string | undefined
  let [above, isHelp] = [0, false]
  const look = async (): Promise<void> => {
    try {
      last = { told: await statusFrom(member, ours), at: performance.now() }
      fault = undefined
    } catch (error) {
      fault = errorMessage(error)
    }
  }
  const lines = (): string[] => {
    const { columns, rows = 0, hasColours } = terminal
    const silentMs = performance.now() - (last?.at ?? 0)
    const isSilent = fault !== undefined || silentMs > SILENT_MS
    if (isHelp) return TOP_HELP.split('\n')
    if (last === undefined) return wrapped(printable(fault ?? 'asking the member …'), columns)
    const { told } = last
    const notes = isSilent ? [silence(told, silentMs)] : troubleLines([summaryOf(told)])
    return linesOf(told, notes, { columns, rows, hasColours, above })
  }
  const draw = (): void => {
    if (terminal.columns > 0) terminal.redraw(lines())
    else for (const line of lines()) terminal.out(line)
  }
  const release = terminal.keys?.((key) => {
    // Ctrl-C is a key here.
    if (key === 'q' || key === '\u0003') return over.abort()
    isHelp = key === '?' && !isHelp
    above = Math.max(0, Math.min((last?.told.members.length ?? 1) - 1, above + (STEPS[key] ?? 0)))
    draw()
  })
  const pause = (): Promise<void> => sleep(EVERY_MS, undefined, { signal }).catch(() => {})
  let asking: Promise<void> | undefined
  while (!signal.aborted) {
    asking ??= look().finally(() => (asking = undefined))
    await Promise.race([asking, pause()])
    draw()
    await pause()
  }
  release?.()
  return 0
}

/** Says that the member which was asked gives no answer, and whom to ask instead. */
export function silence({ id, members }: ClusterStatus, silentMs: number): string {
  const other = members.find((one) => one.state === 'alive' && one.id !== id)
  const advice = other && `; ask ${other.id}: gyre top --member ${other.endpoint}`
  return `no answer from ${id} for ${spanSaid(silentMs)}, below is what it saw${advice ?? ''}`
}
