import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import t from 'tap'
import { run } from '../../package/consumers/project.js'
import { entryOf } from '../exec/programs.js'

const NIGHT = `const swarm = { mix: 'service', glitches: true }
  export default {
    options: { nodes: 3, durationMs: 3_600_000, swarm, program() {} },
    async main() { throw new Error('a bug') },
  }`

t.test('a long replay token is passed in a file', async (t) => {
  const cwd = dirname(entryOf(t, { 'night.sim.mjs': NIGHT }))
  const read = (name) => readFileSync(join(cwd, name), 'utf8').trim()
  const gyre = async (...args) => {
    const command = [resolve('dist/lib/cli/main.js'), 'sim', ...args]
    const { code, stdout, stderr } = await run(process.execPath, command, { cwd }).catch(Object)
    const text = stdout + stderr
    return { code, text, argument: /gyre sim replay (\S+)/.exec(text)?.[1] }
  }
  const { argument: file } = await gyre('run', 'night.sim.mjs', '--junit=a.xml', '--report=a.htm')
  t.match(file, /^[\w-]{1,30}\.txt$/)
  const token = read(file)
  t.ok(token.length > 8_191)
  for (const report of ['a.xml', 'a.htm'])
    t.ok(read(report).includes(`as ${file}:\n${token}`), report)
  t.match(await gyre('replay', file), { code: 1, text: 'the same check failed' })
  t.match(await gyre('shrink', file), { code: 1, text: '→ 0 faults', argument: /^gyre\d+\./ })

  rmSync(join(cwd, file))
  t.match(await gyre('replay', file), { code: 64, text: /cannot read .*gyre sim run/ })
  t.match(await gyre('sweep', 'night.sim.mjs', '--seeds=1..1'), { code: 1, argument: file })
  t.equal(read(file), token)

  rmSync(join(cwd, file))
  mkdirSync(join(cwd, file))
  const { code, text } = await gyre('run', 'night.sim.mjs')
  t.ok(code === 1 && text.includes(token), 'the token is printed if it cannot be saved')
})
