import t from 'tap'
import '../support/children.js'
import { bin, complaints, project, run, TSC } from './consumers/project.js'

// Uses the built package from projects with various compilers, bundlers and module systems.
// test/package/consumers.slow.test.ts covers more TypeScript settings.

t.test('a strict program compiles with nodenext module resolution', async (t) => {
  t.equal(await complaints(t, TSC, '--module', 'nodenext'), '')
})

t.test('a program runs after esbuild has bundled it into one file', async (t) => {
  const cwd = project(t, { 'package.json': '{"type":"module"}' })
  // Many projects add this banner, which must not conflict with the `require` that gyre defines.
  const banner =
    "--banner:js=import { createRequire as from } from 'node:module'; const require = from(import.meta.url);"
  const flags = ['--bundle', '--platform=node', '--format=esm', '--outfile=out.mjs', banner]
  await run(bin('esbuild'), ['service.ts', ...flags, '--external:hyperswarm'], { cwd })
  const { stdout } = await run(process.execPath, ['out.mjs'], { cwd })
  t.equal(stdout, 'slots: 16 true\n')
})

t.test('a CommonJS program can require gyre', async (t) => {
  const text = `
    const { joinCluster } = require('gyre')
    joinCluster({ bind: '127.0.0.1:0' }).then((cluster) => cluster.leave()).then(() => console.log('left'))
  `
  const cwd = project(t, { 'package.json': '{}', 'program.cjs': text })
  const { stdout } = await run(process.execPath, ['program.cjs'], { cwd })
  t.equal(stdout, 'left\n')
})
