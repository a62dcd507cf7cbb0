import { appendFileSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { project, run } from '../package/consumers/project.js'

const read = (name) => readFileSync(join('examples/simulate-socket-io', name), 'utf8')
const README = read('README.md')

t.test('the example is tested with the versions that it names', async (t) => {
  for (const name of ['socket.io', 'socket.io-client']) {
    const { version } = JSON.parse(readFileSync(`node_modules/${name}/package.json`, 'utf8'))
    t.match(README, ` ${name}@${version}`)
  }
})

t.test('a sweep finds the bug, shrink explains it, and the workaround passes', async (t) => {
  const files = ['service.js', 'client.js', 'updates.sim.js'].map((name) => [name, read(name)])
  const cwd = project(t, { 'package.json': '{"type":"module"}', ...Object.fromEntries(files) })
  async function gyre(...args) {
    const command = [resolve('dist/lib/cli/main.js'), 'sim', ...args]
    const result = await run(process.execPath, command, { cwd }).catch(Object)
    const text = result.stdout + result.stderr
    t.notMatch(text, /warning/i)
    return { code: result.code ?? 0, text, token: /gyre sim replay (\S+)/.exec(text)?.[1] }
  }
  const sweep = /gyre sim (sweep .*)/.exec(README)[1].split(' ')
  const failure = { code: 1, text: 'is connected, but has stopped at update' }

  const swept = await gyre(...sweep)
  t.match(swept, failure)
  const shrunk = await gyre('shrink', swept.token)
  t.match(shrunk, failure)
  t.match(shrunk.text, /→ \d faults[^]* (\S+) recovered[^]* \1 recovered[^]* \1 disconnected/)

  appendFileSync(join(cwd, 'service.js'), /```js\n([^`]*)/.exec(README)[1])
  t.match(await gyre('replay', shrunk.token), { text: /^ {2}pass$/m })
  t.match(await gyre(...sweep), { code: 0, text: '40 of 40 runs, 0 failed' })
})
