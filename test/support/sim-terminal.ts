import type { Terminal } from '../../lib/terminal/index.js'
import { selfTestCommand } from '../self-tests/command/command-line.js'

/** Runs `gyre sim` from the built package, whose threads start much faster than those of the source. */
export const builtCommand: typeof selfTestCommand = async (args, terminal) => {
  const { simCommand } = await import(
    new URL('../../dist/sim/command/command.js', import.meta.url).href
  )
  return simCommand(args, terminal)
}

export interface Called {
  readonly code: number
  readonly out: string[]
  readonly err: string[]
  readonly drawn: string[]
}

/** Runs `npm run sim`, which includes all of `gyre sim`, with the given arguments and captures its output. */
export async function call(
  args: readonly string[],
  { columns = 0, signal = new AbortController().signal, command = selfTestCommand } = {},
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
