import { createServer } from 'node:http'
import { join } from 'node:path'
import { simulate } from 'gyre/sim'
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

t.test(
  'a bad list changes nothing, and hanging targets get a bounded number of checks',
  async (t) => {
    const main = join(await compileWorkers(t), 'dist/src/main.js')
    const env = { TARGETS: 'http://list.test/', CLUSTER_KEY: Buffer.alloc(32).toString('base64') }
    const program = (node) => node.exec(main, { env })
    await simulate({ nodes: 1, seed: 1, program }, async (world) => {
      let list = Array.from({ length: 300 }, (_, at) => `http://site.test/${at}`).join('\n')
      let [open, mostOpen] = [0, 0]
      createServer((_, response) => response.end(list)).listen(80, 'list.test')
      createServer((_, response) => {
        mostOpen = Math.max(mostOpen, ++open)
        response.on('close', () => open--)
      }).listen(80, 'site.test')
      await world.sleep(5_000)
      for (list of ['', '<html>', `http://site.test/${'x'.repeat(70_000)}`])
        await world.sleep(10_000)
      const { cluster, output } = world.node(0)
      t.equal(cluster.ring('targets').status.runningKeys, 300)
      t.match(output.join('\n'), /the list is empty[^]*"<html>" is not a target[^]*xx" is not a/)
      t.ok(mostOpen >= 100 && mostOpen <= 105, `${mostOpen} checks were in flight`)
    })
  },
)

if (rounds(1, 0) > 0) {
  t.test('its first test fails if a worker ignores its signal', async (t) => {
    const edit = (code) =>
      replace(
        /checkOnce\(key, signal,/,
        'checkOnce(key, new AbortController().signal,',
      )(replace(/waitMs\), undefined, \{ signal \}/, 'waitMs)')(code))
    t.match(await runTests(await compileWorkers(t, edit), 'random faults'), /\d members work on/)
  })
}
