import { prepareOutputs, writeAll } from '../report/outputs.js'
import { perform } from '../runs/perform.js'
import { type Token, decodeToken } from '../runs/token.js'
import { readTokenArgument } from '../runs/token-file.js'
import { comparesRuns, withTwins } from '../runs/twins.js'
import { SimError } from '../plans/sim-error.js'
import type { SimFlags } from './flags.js'
import { exitCodeOf } from './outcome-lines.js'
import { printOutcome } from './run-command.js'
import type { Terminal } from '../../lib/terminal/index.js'
import { EXIT } from './exit-codes.js'

/** Decodes a command's token or token file. Throws a `USAGE` error if it is missing or invalid. */
export function tokenFrom(text: string | undefined): Token {
  if (text === undefined) {
    throw new SimError('USAGE', "missing replay token; copy it from a run's output or report")
  }
  return decodeToken(readTokenArgument(text))
}

/**
 * Implements `gyre sim replay`, which repeats the run that a replay token describes and verifies
 * that the trace is identical.
 */
export async function replayCommand(
  text: string | undefined,
  flags: SimFlags,
  terminal: Terminal,
): Promise<number> {
  const { plan, seed, check, hash, expect } = tokenFrom(text)
  const outputs = prepareOutputs(flags)
  const { observers } = outputs
  const first = await perform(plan, seed, { observers, recordsRings: true, expect })
  const outcome = comparesRuns(check) ? await withTwins(first) : first
  writeAll(outputs, outcome)
  printOutcome(outcome, flags, terminal, outputs.events)
  // The token has no trace hash if the original run was terminated, for example by `--wall`.
  if (hash !== '' && outcome.hash !== hash) {
    terminal.err(
      `gyre sim: the replay differs from the original run: its trace hash is ${outcome.hash}, but the hash in the token is ${hash}`,
    )
    return EXIT.chance
  }
  if (!flags.quiet && !flags.json && check !== '') {
    const same = outcome.violations.some((violation) => violation.check === check)
    terminal.out(same ? `  the same check failed: ${check}` : `  ${check} did not fail`)
  }
  return exitCodeOf(outcome)
}
