import { prepareOutputs, writeAll } from '../report/outputs.js'
import { perform } from '../runs/perform.js'
import { shrink } from '../runs/shrink.js'
import { decodeToken, encodeToken } from '../runs/token.js'
import { comparesRuns, withTwins } from '../runs/twins.js'
import { SimError } from '../plans/sim-error.js'
import type { SimFlags } from './flags.js'
import { exitCodeOf } from './outcome-lines.js'
import { printOutcome } from './run-command.js'
import type { Terminal } from '../../lib/terminal/index.js'
import { EXIT } from './exit-codes.js'

function tokenFrom(text: string | undefined) {
  if (text === undefined) {
    throw new SimError(
      'USAGE',
      'missing replay token; copy it from the output or the report of a run',
    )
  }
  return decodeToken(text)
}

/**
 * Implements `gyre sim replay`, which repeats the run in a replay token and verifies that the trace
 * is identical.
 */
export async function replayCommand(
  text: string | undefined,
  flags: SimFlags,
  terminal: Terminal,
): Promise<number> {
  const { plan, seed, check, hash, expect } = tokenFrom(text)
  const outputs = prepareOutputs(flags)
  const first = await perform(plan, seed, { observers: outputs.observers, expect })
  const outcome = comparesRuns(check) ? withTwins(first) : first
  writeAll(outputs, outcome)
  printOutcome(outcome, flags, terminal, outputs.events)
  // The token has no trace hash if the original run was terminated, for example by `--wall`.
  if (hash !== '' && outcome.hash !== hash) {
    terminal.err(
      `gyre sim: the replay differs from the original run: its trace hash is ${outcome.hash}, but the token has ${hash}`,
    )
    return EXIT.chance
  }
  if (!flags.quiet && !flags.json && check !== '') {
    const same = outcome.violations.some((violation) => violation.check === check)
    terminal.out(same ? `  the same check failed: ${check}` : `  ${check} did not fail`)
  }
  return exitCodeOf(outcome)
}

/**
 * Implements `gyre sim shrink`, which reduces a failing run to a smaller one that fails the same
 * check.
 */
export async function shrinkCommand(
  text: string | undefined,
  flags: SimFlags,
  terminal: Terminal,
): Promise<number> {
  const { plan, seed, check, expect } = tokenFrom(text)
  if (check === '')
    throw new SimError('USAGE', 'cannot shrink this run, because no check failed in it')
  const small = await shrink(plan, seed, check, expect)
  const outcome = await perform(small.plan, seed, { expect })
  const { hash } = outcome
  const token = encodeToken({ plan: small.plan, seed, check, hash, ...(expect && { expect }) })
  const { faults, nodes, durationMs } = small.plan
  const failed = outcome.violations.some((violation) => violation.check === check)
  if (flags.json) {
    terminal.out(JSON.stringify({ check, failed, plan: small.plan, runs: small.runs, token }))
  } else {
    terminal.out(
      `${check}: ${plan.faults.length} → ${faults.length} faults, ${plan.nodes} → ${nodes} nodes,`,
    )
    terminal.out(`  ${plan.durationMs} → ${durationMs} ms, in ${small.runs} runs`)
    for (const fault of faults) terminal.out(`  ${JSON.stringify(fault)}`)
    terminal.out(`  to reproduce: gyre sim replay ${token}`)
  }
  return failed ? exitCodeOf(outcome) : EXIT.unknown
}
