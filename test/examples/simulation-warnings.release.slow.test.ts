import { cpSync, readdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { printed } from '../docs/blocks.js'
import { filesOf } from '../docs/tutorial-files.js'
import { project, run, TSC } from '../package/consumers/project.js'
import { compileWorkers } from './workers-project.js'

// Users copy these simulations, so none of them may cause a warning. The simulator's guide, the
// PostgreSQL recipe and the Socket.IO example are checked by their own tests.

const MODULE = { 'package.json': '{"type":"module"}' }

async function runQuietly(t, cwd, ...args) {
  const { stdout, stderr } = await run(process.execPath, args, { cwd, env: {} })
  t.notMatch(stdout + stderr, /\bGYRE_[A-Z_]+|warning: /, args.at(-1))
}

t.test('the tests of the templates cause no warning', async (t) => {
  const service = project(t, MODULE)
  cpSync('examples/new-service', service, { recursive: true })
  await run(TSC, [], { cwd: service })
  for (const cwd of [service, await compileWorkers(t)]) {
    const names = readdirSync(join(cwd, 'dist/test')).filter((name) => name.endsWith('.test.js'))
    t.ok(names.includes('service.test.js'))
    for (const name of names) await runQuietly(t, cwd, `dist/test/${name}`)
  }
})

t.test('the example tests cause no warning', async (t) => {
  for (const name of ['node', 'tap']) await runQuietly(t, '.', `examples/simulate-${name}.test.js`)
})

t.test('the simulations of the README and the tutorials cause no warning', async (t) => {
  // The README shows a failure first, and then this repair.
  const repaired = printed('README.md', 'await simulate(').replace(
    "'available'",
    "'majority', voters",
  )
  await runQuietly(t, project(t, { 'partition.mjs': repaired }), 'partition.mjs')
  await runQuietly(t, project(t, filesOf('docs/tutorial.md')), 'carts.test.mjs')
  const jobs = project(t, filesOf('docs/tutorial-jobs.md'))
  await runQuietly(t, jobs, resolve('dist/lib/cli/main.js'), 'sim', 'run', 'partition.sim.mjs')
})
