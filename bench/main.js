// Runs the named benchmarks, or a default selection that takes about 15 minutes.
//
//     npm run bench -- [NAME...] [--tiny] [--json] [--save] [--set SETTING=VALUE...]
//
// `--save` stores the results in bench/results, from which `npm run generate` generates the benchmarks page
// and the table in README.md. `--tiny` uses sizes that only show whether a benchmark runs. `--set`
// overrides one of the benchmark's parameters. `npm run bench -- gate` runs gate.js instead.
import { spawnSync } from 'node:child_process'
import { parseArgs } from 'node:util'
import { BENCHMARKS } from './benchmarks.js'
import { printTables } from './report.js'
import { describeEnvironment, saveRun } from './results.js'

const DEFAULT_BENCHMARKS = [
  'ring',
  'forward',
  'start',
  'encryption',
  'simulator',
  'agents',
  'stopped',
  'state',
]

if (process.argv[2] === 'gate') {
  const args = [...process.execArgv, 'bench/gate.js', ...process.argv.slice(3)]
  process.exit(spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1)
}

const { values, positionals } = parseArgs({
  options: {
    tiny: { type: 'boolean' },
    json: { type: 'boolean' },
    save: { type: 'boolean' },
    set: { type: 'string', multiple: true, default: [] },
  },
  allowPositionals: true,
})
const names = positionals.length > 0 ? positionals : DEFAULT_BENCHMARKS
const unknown = names.find((name) => !(name in BENCHMARKS))
if (unknown !== undefined) {
  console.error(`expected one of ${Object.keys(BENCHMARKS).join(', ')}, got "${unknown}"`)
  process.exit(64)
}
if (values.tiny && values.save) {
  console.error('cannot save a --tiny run, because its results are not meaningful; omit one flag')
  process.exit(64)
}

const overrides = Object.fromEntries(
  values.set.map((setting) => {
    const [name, value = ''] = setting.split('=')
    return [name, /^[\d.]+$/.test(value) ? Number(value) : value]
  }),
)

const run = { environment: describeEnvironment() }
for (const name of names) {
  const { measure, describe, tiny } = BENCHMARKS[name]
  run[name] = await measure({ ...(values.tiny && tiny), ...overrides })
  if (!values.json) printTables(describe(run[name]))
}
if (values.json) console.log(JSON.stringify(run))
if (values.save)
  console.error(`saved to ${await saveRun(run)}; run "npm run generate" to publish it`)
