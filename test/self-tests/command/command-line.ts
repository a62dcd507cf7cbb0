import type { Terminal } from '../../../lib/terminal/index.js'
import {
  COMMAND_LINE as GYRE_SIM,
  type CommandLine,
  simCommand,
} from '../../../sim/command/command.js'
import { listCommand, type Topics } from '../../../sim/command/list-command.js'
import { SimError } from '../../../sim/plans/sim-error.js'
import { catalogue } from '../../../sim/runs/catalogue.js'
import { EXPERIMENTS } from '../experiments/index.js'
import { ALL_PLANTS } from '../plants/index.js'
import { registerSelfTests } from '../register.js'
import { benchCommand } from './bench-command.js'
import { experimentCommand } from './experiment-command.js'
import { exploreCommand } from './explore-command.js'

registerSelfTests()

const HELP = `npm run sim — run gyre's own tests in the simulator

Usage:
  npm run sim -- list TOPIC           List simulations, experiments or bugs
  npm run sim -- run NAME             Run a simulation once, or run an experiment
  npm run sim -- sweep NAME           Run a simulation once for each seed
  npm run sim -- explore              Exhaustively test a three-node cluster with a few faults
  npm run sim -- explore replication  Exhaustively test the replication protocol of the memory store
  npm run sim -- bench                Measure the speed of the simulator

Options:
  --plant BUG       Inject a known bug, to verify that the checks detect it (run, sweep and explore)
  --set NAME=VALUE  Override a parameter of an experiment; tiny=true selects a short run
  --depth N         Search depth for explore, from 0 to 3 (default 2)
  --states N        Maximum number of states that each search of explore visits
  --only NAMES      Comma-separated list of the workloads that bench runs

All commands and options of gyre sim are available too.

${GYRE_SIM.help}`

const TOPICS: Topics = {
  simulations: {
    says: "gyre's own tests of example services",
    entries: () => Array.from(catalogue.simulations, ([name, { says }]) => ({ name, says })),
  },
  experiments: {
    says: 'comparisons with published or theoretical results',
    entries: () => EXPERIMENTS,
  },
  bugs: { says: 'bugs that --plant injects to test the checks', entries: () => ALL_PLANTS },
}

const { list, run, sweep } = GYRE_SIM.subcommands
const TEXT = { type: 'string' } as const

/** The syntax of `npm run sim`. */
export const COMMAND_LINE: CommandLine = {
  help: HELP,
  flags: { ...GYRE_SIM.flags, plant: TEXT, depth: TEXT, states: TEXT, only: TEXT },
  subcommands: {
    ...GYRE_SIM.subcommands,
    list: { ...list, call: listCommand(TOPICS) },
    run: {
      ...run,
      takes: [...run.takes, 'plant'],
      call(name, flags, terminal, names) {
        const experiment = EXPERIMENTS.find((one) => one.name === name)
        if (experiment === undefined) return run.call(name, flags, terminal, names)
        return experimentCommand(experiment, flags, terminal)
      },
    },
    sweep: {
      ...sweep,
      takes: [...sweep.takes, 'plant'],
      call(name, ...rest) {
        if (!EXPERIMENTS.some((one) => one.name === name)) return sweep.call(name, ...rest)
        const what = `"${name}" is an experiment and chooses its own seeds`
        throw new SimError('USAGE', `${what}; use 'npm run sim -- run' instead`)
      },
    },
    explore: { call: exploreCommand, names: 1, takes: ['depth', 'states', 'plant', 'json'] },
    bench: { call: benchCommand, names: 0, takes: ['only', 'json'] },
  },
  module: new URL('./command-line.js', import.meta.url).href,
}

/** Runs `npm run sim` with the given arguments, and resolves with the exit code. */
export function selfTestCommand(args: readonly string[], terminal: Terminal): Promise<number> {
  return simCommand(args, terminal, COMMAND_LINE)
}
