import t from 'tap'
import { project, run } from '../package/consumers/project.js'
import { BLOCKS, printed } from './blocks.js'
import { CART_FILES, GUIDE, REPAIRED_CART } from './simulator-cart.js'

t.test('the programs of the simulator guides pass without a warning', async (t) => {
  const files = BLOCKS.filter(({ where }) => where.includes('guides/simulator')).map(
    ({ savedAs, code }, at) => [savedAs ?? `block-${at}.js`, code],
  )
  const tests = files
    .map(([name]) => name)
    .filter((name) => !['service.js', 'cart.js'].includes(name))
  const main = `import { simulate } from 'gyre/sim'
    for (const name of ${JSON.stringify(tests)}) {
      const { default: exported } = await import('./' + name)
      if (exported) await simulate(exported.options, exported.main)
    }`
  const own = { 'package.json': '{"type":"module"}', 'main.js': main }
  const cwd = project(t, { ...own, ...Object.fromEntries(files), 'cart.js': REPAIRED_CART })
  t.ok(tests.includes('cart.sim.js'))
  t.equal((await run(process.execPath, ['main.js'], { cwd })).stderr, '')
})

/** Runs the guide's test with the guide's plan. */
function runPlan(t, files) {
  const main = `import { simulate } from 'gyre/sim'
    import cart from './cart.sim.js'
    ${printed(GUIDE, "kind: 'late'")}
    await simulate({ ...cart.options, swarm: undefined, faults }, cart.main)`
  const cwd = project(t, { ...CART_FILES, ...files, 'main.js': main })
  return run(process.execPath, ['main.js'], { cwd })
}

t.test("the guide's test detects a lost write, a hanging handler and a dead service", async (t) => {
  const hanging = REPAIRED_CART.replace('response.writeHead(503).end()', '{}')
  await t.rejects(runPlan(t, { 'cart.js': hanging }), { stderr: /POST \/item-\d+ hangs/ })
  await t.rejects(runPlan(t, {}), { stderr: /item-\d+ was lost/ })
  await t.rejects(runPlan(t, { 'cart.js': '' }), {
    stderr: /AssertionError.*no write was acknowledged/,
  })
})
