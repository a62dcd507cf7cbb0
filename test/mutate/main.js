// Mutation testing for the pure layers: `npm run mutate -- lib/membership/core/suspicion`. Applies one small
// mutation at a time, runs the layer's unit tests and then the simulator sweeps, and reports the
// mutants that survive.
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { dirname } from 'node:path'
import { parseArgs } from 'node:util'
import { LAYERS } from '../../rules.js'
import { SUITES } from '../suites.js'
import { mutantsOf, sampleOf } from './mutants.js'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    sample: { type: 'string' },
    seed: { type: 'string', default: '1' },
    jobs: { type: 'string', default: String(availableParallelism()) },
    only: { type: 'string', default: 'all' },
    json: { type: 'boolean', default: false },
    /**
     * A file with the `--json` output of an earlier run. Only the mutants that survived that run
     * are tested.
     */
    again: { type: 'string' },
  },
})

/**
 * Timeout for one test run. A mutant can cause an infinite loop, so a run that times out counts as
 * having detected the mutant.
 */
const TIMEOUT_MS = 300_000

function filesIn(path) {
  if (!statSync(path).isDirectory()) return [path]
  return readdirSync(path, { recursive: true })
    .map((name) => `${path}/${name}`)
    .filter((name) => name.endsWith('.ts') && !/\/(index|testing)\.ts$/.test(name))
    .toSorted()
}

/**
 * Runs a script with the mutant applied, if one is given. Resolves with true if the script fails.
 */
function scriptFails(script, mutant, args) {
  const { file, start, length, text } = mutant ?? {}
  const planted = mutant && { MUTANT: JSON.stringify({ file, start, length, text }) }
  const env = { ...process.env, ...planted, TAP_BAIL: '1' }
  const node = ['--import=./test/typescript.mjs', script, ...args]
  const child = spawn(process.execPath, node, { env, stdio: 'ignore' })
  const timer = setTimeout(() => child.kill('SIGKILL'), TIMEOUT_MS)
  return new Promise((resolve) => {
    child.on('exit', (code) => {
      clearTimeout(timer)
      resolve(code !== 0)
    })
  })
}

/** Returns the folder of the innermost layer in rules.js that contains a file. */
function layerOf(file) {
  const folders = LAYERS.map(({ path }) => path).filter((path) => file.startsWith(`${path}/`))
  return folders.toSorted((a, b) => b.length - a.length)[0] ?? dirname(file)
}

/** Returns the tests in the folder that mirrors a layer, except for those that use real time. */
function testsOf(layer) {
  const folder = `test/${layer}/`.replace('/lib/', '/')
  return SUITES.systems.files.filter((file) => file.startsWith(folder))
}

async function verdictOf(mutant) {
  const layer = layerOf(mutant.file)
  const tests = testsOf(layer)
  if (
    values.only !== 'sweeps' &&
    (await scriptFails('test/mutate/run-test-files.js', mutant, tests))
  )
    return 'tests'
  if (values.only !== 'tests' && (await scriptFails('test/mutate/sweeps.js', mutant, [layer])))
    return 'sweeps'
  return 'survived'
}

const paths =
  positionals.length > 0
    ? positionals
    : ['lib/membership/core', 'lib/rings/ownership', 'lib/rings/placement', 'lib/state']
const all = paths.flatMap(filesIn).flatMap((file) => mutantsOf(file))
const before =
  values.again === undefined
    ? []
    : readFileSync(values.again, 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line))
const survivors = before.filter(({ verdict }) => verdict === 'survived')
const chosen =
  before.length > 0
    ? survivors
    : sampleOf(all, Number(values.sample ?? all.length), Number(values.seed))
// Run once without a mutant, because tests that already fail would report every mutant as detected.
for (const layer of new Set(chosen.map(({ file }) => layerOf(file)))) {
  const scripts = [
    ['tests', 'test/mutate/run-test-files.js', testsOf(layer)],
    ['sweeps', 'test/mutate/sweeps.js', [layer]],
  ]
  for (const [kind, script, args] of scripts) {
    if (!['all', kind].includes(values.only) || !(await scriptFails(script, undefined, args)))
      continue
    console.error(
      `the ${kind} of ${layer} fail without any fault: node --import=./test/typescript.mjs ${script} ${args.join(' ')}`,
    )
    process.exit(1)
  }
}
const verdicts = []
const queue = chosen.values()
await Promise.all(
  Array.from({ length: Number(values.jobs) }, async () => {
    for (const mutant of queue) {
      const verdict = await verdictOf(mutant)
      verdicts.push({ ...mutant, verdict })
      if (values.json) console.log(JSON.stringify({ ...mutant, verdict }))
      else if (verdict === 'survived' || values.only !== 'all')
        console.log(`${verdict.padEnd(8)} ${mutant.file}:${mutant.line}  ${mutant.says}`)
    }
  }),
)
const count = (verdict) => verdicts.filter((one) => one.verdict === verdict).length
if (!values.json) {
  const found = `${count('tests')} found by unit tests, ${count('sweeps')} by sweeps`
  console.log(`${chosen.length} of ${all.length} mutants: ${found}, ${count('survived')} survived`)
}
