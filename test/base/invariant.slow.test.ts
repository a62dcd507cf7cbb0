import { spawnSync } from 'node:child_process'
import { readFileSync, readdirSync } from 'node:fs'
import t from 'tap'
import { invariant, violations } from '../../lib/base/invariant.js'
import { simulate } from '../../sim/index.js'

const filesIn = (folder: string, ending: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(ending))
    .map((name) => `${folder}/${name}`)

t.test('a violation fails its simulation, even if the error is caught', async (t) => {
  const simulation = simulate({ nodes: 1 }, async () => {
    invariant(true, 'nothing')
    t.throws(() => invariant(false, 'a record'))
  })
  await t.rejects(simulation, { message: /expected a record/ })
  t.same(violations, [])
})

t.test('a violation outside a simulation fails its process', async (t) => {
  const program = `
    const { invariant } = await import('./lib/base/invariant.ts')
    try { invariant(false, 'a record') } catch {}`
  const flags = ['--import=./test/typescript.mjs', '--input-type=module', '--eval', program]
  t.match(spawnSync(process.execPath, flags, { encoding: 'utf8' }), {
    status: 1,
    stderr: /expected a record/,
  })
})

t.test('the package contains no invariant', async (t) => {
  const files = [...filesIn('dist', '.js'), ...filesIn('dist', '.cjs')]
  const isChecked = (path: string): boolean =>
    /\bDEV:|an invariant is violated/.test(readFileSync(path, 'utf8'))
  t.ok(files.length > 0)
  t.same(files.filter(isChecked), [])
})
