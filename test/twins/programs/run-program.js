import { scriptOf } from './generated-run.js'
import { Recorder } from './recorder.js'
import { REGRESSIONS } from './regressions.js'

/** The entry points whose exports a program uses. */
export const ENTRY_POINTS = ['./sim', './entities', './cache', './redis', './http', './cron']

/** Runs a generated program or `{ regression: NAME }` in the simulator of a build, and returns its figures. */
export async function runProgram(gyre, program, seed) {
  const { nodes, network, run } = REGRESSIONS[program.regression] ?? scriptOf(program)
  const recorder = new Recorder()
  try {
    await gyre.simulate({ nodes, network, seed, checks: false }, (world) =>
      run(gyre, world, recorder),
    )
  } catch (error) {
    recorder.add(`crash ${error.message.slice(0, 100)}`)
  }
  return recorder.figures()
}
