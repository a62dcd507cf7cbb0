import { perform } from '../runs/perform.js'
import { shrink } from '../runs/shrink.js'
import { encodeToken } from '../runs/token.js'
import { prepareReplay } from '../runs/token-file.js'
import { SimError } from '../plans/sim-error.js'
import type { SimFlags } from './flags.js'
import { exitCodeOf, failureLines, logLines } from './outcome-lines.js'
import type { Terminal } from '../../lib/terminal/index.js'
import { EXIT } from './exit-codes.js'
import { tokenFrom } from './replay-command.js'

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
    throw new SimError('USAGE', 'cannot shrink this run, because it passes every check')
  const small = await shrink(plan, seed, check, expect)
  const outcome = await perform(small.plan, seed, { expect })
  const { hash } = outcome
  const token = encodeToken({ plan: small.plan, seed, check, hash, ...(expect && { expect }) })
  const { faults, nodes, durationMs } = small.plan
  const failed = outcome.violations.some((violation) => violation.check === check)
  if (flags.json) {
    terminal.out(JSON.stringify({ check, failed, plan: small.plan, runs: small.runs, token }))
  } else {
    const removed = `${check}: ${plan.faults.length} → ${faults.length} faults`
    const runs = small.runs === 1 ? 'in 1 run' : `in ${small.runs} runs`
    if (plan.module === undefined) {
      terminal.out(`${removed}, ${plan.nodes} → ${nodes} nodes,`)
      terminal.out(`  ${plan.durationMs} → ${durationMs} ms, ${runs}`)
    } else terminal.out(`${removed}, ${runs}`)
    for (const fault of faults) terminal.out(`  ${JSON.stringify(fault)}`)
    for (const line of [...failureLines(outcome.violations), ...logLines(outcome)])
      terminal.out(line)
    terminal.out(`  to reproduce: ${prepareReplay(token)}`)
  }
  return failed ? exitCodeOf(outcome) : EXIT.incomplete
}
