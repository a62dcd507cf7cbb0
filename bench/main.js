// Measures what is named, or what takes about a quarter of an hour:
//     npm run bench [-- NAME…] [--tiny] [--json]
// With `--json > bench/results/2026-12-21.json` and `npm run docs`, docs/reference/benchmarks.md and README.md have the new figures.
import { parseArgs } from 'node:util'
import { BENCHMARKS } from './benchmarks.js'

const USUAL = [
  'ring',
  'ring-refresh',
  'forward',
  'start',
  'http',
  'seal',
  'simulator',
  'agents',
  'stopped',
  'state',
]

const { values, positionals } = parseArgs({
  options: { tiny: { type: 'boolean' }, json: { type: 'boolean' } },
  allowPositionals: true,
})
const wanted = positionals.length > 0 ? positionals : USUAL
const unknown = wanted.find((name) => !(name in BENCHMARKS))
if (unknown !== undefined) {
  console.error(`expected one of ${Object.keys(BENCHMARKS).join(', ')}, got ${unknown}`)
  process.exit(64)
}

const results = {}
for (const name of wanted) {
  const { measure, describe, tiny } = BENCHMARKS[name]
  results[name] = await measure(values.tiny ? tiny : {})
  if (!values.json) console.log(describe(results[name]).join('\n'))
}
if (values.json) console.log(JSON.stringify(results))
