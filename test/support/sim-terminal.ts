import { simCommand } from '../../sim/index.js'
import type { Terminal } from '../../lib/terminal/index.js'

export interface Called {
  readonly code: number
  readonly out: string[]
  readonly err: string[]
  readonly drawn: string[]
}

/** Runs `gyre sim` with the given arguments and captures its output. */
export async function call(
  args: readonly string[],
  { columns = 0, signal = new AbortController().signal, command = simCommand } = {},
): Promise<Called> {
  const [out, err, drawn]: [string[], string[], string[]] = [[], [], []]
  const terminal: Terminal = {
    out: (line) => void out.push(line),
    err: (line) => void err.push(line),
    redraw: (lines) => void drawn.push(...lines),
    columns,
    interrupted: signal,
  }
  return { code: await command(args, terminal), out, err, drawn }
}
