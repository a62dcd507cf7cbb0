import { type Terminal, parseIntegerFlag } from '../../lib/terminal/index.js'
import { prepareOutputs, writeAll } from '../report/outputs.js'
import type { RunEventRecorder } from '../report/run-event-recorder.js'
import type { Outcome } from '../runs/outcome.js'
import { perform } from '../runs/perform.js'
import { withTwins } from '../runs/twins.js'
import { targetOf } from './target.js'
import { MAX_SEED, type SimFlags } from './flags.js'
import { outcomeJson } from '../runs/outcome.js'
import { exitCodeOf, outcomeLines } from './outcome-lines.js'
import { EXIT } from './exit-codes.js'

/** Implements `gyre sim run`, which runs one scenario or simulation. */
export async function runCommand(
  name: string | undefined,
  flags: SimFlags,
  terminal: Terminal,
): Promise<number> {
  const seed = parseIntegerFlag('seed', flags.seed, 0, MAX_SEED)
  const target = await targetOf(name, { ...flags, sets: flags.set })
  const plan = target.planFor(seed)
  const outputs = prepareOutputs(flags, target)
  const { observers } = outputs
  const first = await perform(plan, seed, { observers, recordsRings: true, expect: target.expect })
  const outcome = flags.twins ? await withTwins(first) : first
  writeAll(outputs, outcome)
  printOutcome(outcome, flags, terminal, outputs.events)
  if (outcome.violations.some(({ check }) => check === 'S21' || check === 'repeat'))
    return EXIT.chance
  return exitCodeOf(outcome)
}

/** Prints the result of a run as JSON or text. With `--quiet`, the text is omitted. */
export function printOutcome(
  outcome: Outcome,
  flags: SimFlags,
  terminal: Terminal,
  recorder: RunEventRecorder | undefined,
): void {
  if (flags.json) terminal.out(JSON.stringify(outcomeJson(outcome)))
  else if (!flags.quiet) for (const line of outcomeLines(outcome, recorder)) terminal.out(line)
}
