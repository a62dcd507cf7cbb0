import { type Terminal, parseIntegerFlag } from '../../../lib/terminal/index.js'
import { EXIT } from '../../../sim/command/exit-codes.js'
import { MAX_SEED } from '../../../sim/command/flags.js'
import { numberOf, parseAssignment } from '../../../sim/command/set-flag.js'
import { SimError } from '../../../sim/plans/sim-error.js'
import type { Experiment, Row } from '../experiments/index.js'
import type { SelfTestFlags } from './flags.js'

/** Flags that apply only to a single run. An experiment consists of many runs, so it rejects them. */
const SINGLE_RUN_FLAGS: readonly (keyof SelfTestFlags)[] = [
  'twins',
  'profile',
  'prelude',
  'plant',
  'report',
  'result',
  'junit',
  'csv',
  'shiviz',
  'perfetto',
  'pcap',
  'diff',
]

/** Implements `npm run sim -- run` for an experiment. */
export async function experimentCommand(
  experiment: Experiment,
  flags: SelfTestFlags,
  terminal: Terminal,
): Promise<number> {
  const extra = SINGLE_RUN_FLAGS.find((flag) => flags[flag] !== undefined && flags[flag] !== false)
  if (extra !== undefined) {
    const what = `"${experiment.name}" is an experiment and does not accept --${extra}`
    throw new SimError('USAGE', `${what}; use --json to export its results`)
  }
  const seed = parseIntegerFlag('seed', flags.seed, 0, MAX_SEED)
  const parameters = parametersOf(experiment, flags.set)
  if (terminal.columns > 0 && !flags.json && !flags.quiet)
    terminal.out(sizeLine(experiment, parameters))
  const before = process.cpuUsage()
  const rows = await experiment.measure(parameters, seed)
  const { user, system } = process.cpuUsage(before)
  if (rows.length === 0) {
    const message = `"${experiment.name}" measured nothing with these parameters; use larger values with --set`
    throw new SimError('USAGE', message)
  }
  const ok = rows.every((row) => row.ok)
  const { name, source, expected } = experiment
  const cpuSeconds = (user + system) / 1e6
  if (flags.json) {
    terminal.out(JSON.stringify({ experiment: name, seed, parameters, ok, rows, cpuSeconds }))
  } else if (!flags.quiet) {
    terminal.out(`${name}: seed ${seed}, ${JSON.stringify(parameters)} (${source})`)
    terminal.out(`  expected: ${expected}`)
    for (const line of formatTable(rows)) terminal.out(line)
    const failed = rows.filter((row) => !row.ok).length
    terminal.out(ok ? '  pass' : `  ${failed} of ${rows.length} results are outside their limits`)
  }
  return ok ? EXIT.pass : EXIT.gate
}

/** Returns an experiment's default parameters with the `--set` overrides applied. */
function parametersOf(experiment: Experiment, sets: readonly string[]): Record<string, number> {
  const parameters: Record<string, number> = { ...experiment.takes }
  for (const [name, value] of sets.map(parseAssignment)) {
    const names = Object.keys(parameters)
    if (name === 'tiny' && value === 'true') Object.assign(parameters, experiment.tiny)
    else if (!names.includes(name)) {
      throw new SimError(
        'USAGE',
        `--set: experiment "${experiment.name}" has no parameter "${name}"; its parameters are: ${names.join(', ')}`,
      )
    } else parameters[name] = numberOf(name, value)
  }
  return parameters
}

/** An experiment prints its results only at the end, so it would otherwise seem to hang. */
function sizeLine({ name, tiny }: Experiment, parameters: Experiment['takes']): string {
  const size = Object.entries(parameters)
    .map(([key, value]) => `${key}=${value}`)
    .join(', ')
  const isTiny = Object.entries(tiny).every(([key, value]) => parameters[key] === value)
  const advice = isTiny ? '' : ' This can take minutes; add --set tiny=true for a short run.'
  return `Running ${name}${size && ` with ${size}`}.${advice}`
}

function formatTable(rows: readonly Row[]): string[] {
  const head = { what: '', expected: 'expected', measured: 'measured', gate: 'limit', ok: true }
  const all = [head, ...rows]
  const width = (of: (row: Row) => string): number => Math.max(...all.map((row) => of(row).length))
  const widths = [width((r) => r.what), width((r) => r.expected), width((r) => r.measured)]
  return all.map(({ what, expected, measured, gate, ok }) => {
    const cells = [
      what.padEnd(widths[0]),
      expected.padStart(widths[1]),
      measured.padStart(widths[2]),
    ]
    return `  ${cells.join('  ')}  ${gate}${ok ? '' : '  OUTSIDE'}`.trimEnd()
  })
}
