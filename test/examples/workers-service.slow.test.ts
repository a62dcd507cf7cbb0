import t from 'tap'
import { run } from '../package/consumers/project.js'
import { rounds } from '../support/rounds.js'
import { compileWorkers } from './workers-project.js'

// Runs the tests of the template `workers`, and checks that they can fail.

/** Returns the report of the template's tests whose titles match the pattern. */
async function runTests(cwd, pattern, seed = 1) {
  const args = [
    '--test-reporter=tap',
    `--test-name-pattern=${pattern}`,
    'dist/test/service.test.js',
  ]
  const options = { cwd, env: { SEED: `${seed}` } }
  return (await run(process.execPath, args, options).catch((error) => error)).stdout
}

const replace = (pattern, replacement) => (code) => {
  if (code.search(pattern) < 0) throw new Error(`the template does not contain ${pattern}`)
  return code.replace(pattern, replacement)
}

t.test('the tests of the template pass', async (t) => {
  const cwd = await compileWorkers(t)
  t.match(await runTests(cwd, '.'), '# pass 2\n# fail 0')
  for (let seed = 2; seed <= rounds(30, 1); seed++) {
    t.match(await runTests(cwd, 'random faults', seed), '# pass 1\n# fail 0', `seed ${seed}`)
  }
})

t.test('its second test fails if the ring is opened before the list is loaded', async (t) => {
  const load = /let targets = (await loadTargets\(source\))([^]*?)workers\.set\(targets\)/
  const edit = replace(load, 'let targets = new Set<string>()$2workers.set((targets = $1))')
  t.match(await runTests(await compileWorkers(t, edit), 'new member'), /not checked for \d{5} ms/)
})

if (rounds(1, 0) > 0) {
  t.test('its first test fails if a worker ignores its signal', async (t) => {
    const edit = (code) =>
      replace(
        /checkOnce\(key, signal\)/,
        'checkOnce(key, new AbortController().signal)',
      )(replace(/waitMs\), undefined, \{ signal \}/, 'waitMs)')(code))
    t.match(await runTests(await compileWorkers(t, edit), 'random faults'), /\d members work on/)
  })
}
