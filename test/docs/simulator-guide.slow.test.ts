import t from 'tap'
import { project, run } from '../package/consumers/project.js'
import { BLOCKS } from './blocks.js'

t.test('the programs of the simulator guide pass without a warning', async (t) => {
  const files = BLOCKS.filter(({ where }) => where.includes('guides/simulator.md')).map(
    ({ savedAs, code }, at) => [savedAs ?? `block-${at}.js`, code],
  )
  const tests = files.map(([name]) => name).filter((name) => name !== 'service.js')
  const main = `import { simulate } from 'gyre/sim'
    for (const name of ${JSON.stringify(tests)}) {
      const { default: exported } = await import('./' + name)
      if (exported) await simulate(exported.options, exported.main)
    }`
  const own = { 'package.json': '{"type":"module"}', 'main.js': main }
  const cwd = project(t, { ...own, ...Object.fromEntries(files) })
  t.ok(tests.includes('service.sim.js'))
  t.equal((await run(process.execPath, ['main.js'], { cwd })).stderr, '')
})
