import { spawnSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'

const head = `import { simulate, simulation } from '${pathToFileURL(resolve('dist/sim/index.js'))}'\n`
const FILES = {
  'failing.mjs': `${head}simulation({ nodes: 1 }, async () => { throw new Error('lost') })`,
  'passing.mjs': `${head}export default simulation({ nodes: 1 }, async () => console.log('ran'))`,
  'importing.mjs': "import './passing.mjs'",
  'running.mjs': `${head}const { options, main } = simulation({ nodes: 1 }, async () => console.log('ran'))
    await simulate(options, main)`,
}
const node = (folder, file, ...flags) =>
  spawnSync(process.execPath, [...flags, join(folder, file)], { encoding: 'utf8', env: {} })

t.test('a simulation runs once if Node.js or its test runner starts the file', async (t) => {
  const folder = t.testdir(FILES)
  t.match(node(folder, 'failing.mjs', '--test'), { status: 1, stdout: /lost/ })
  for (const file of ['passing.mjs', 'running.mjs'])
    t.has(node(folder, file), { status: 0, stdout: 'ran\n' }, file)
})

t.test('importing a simulation does not run it', async (t) => {
  t.has(node(t.testdir(FILES), 'importing.mjs'), { status: 0, stdout: '' })
})
