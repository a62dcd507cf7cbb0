import { existsSync } from 'node:fs'
import t from 'tap'
import { entryOf, running } from '../../exec/programs.js'

const WRITER = `const { writeFile } = require('fs/promises')
  process.on('SIGTERM', async () => {
    await writeFile(__filename + '.saved', 'state')
    process.exit(0)
  })
  setInterval(() => {}, 1_000)`

t.test('virtual time waits for a file that a process writes during its shutdown', async (t) => {
  const entry = entryOf(t, { 'main.cjs': WRITER })
  await running(t, entry, async (world) => {
    const signalledAt = world.now
    t.equal(await world.stop(0), 0)
    t.ok(world.now - signalledAt < 10)
  })
  t.ok(existsSync(`${entry}.saved`))
})

t.test('virtual time waits for a file that a process reads by its URL', async (t) => {
  const code = `const url = require('url').pathToFileURL(__dirname + '/data')
    require('fs/promises').readFile(url, 'utf8').then((text) => console.log(text, performance.now() < 100))
    setInterval(() => {}, 500)`
  t.same(await running(t, { 'main.cjs': code, data: 'state' }), ['state true'])
})

t.test('a callback receives the error for a missing file', async (t) => {
  const code = `require('fs').open(__filename + '.missing', ({ code }, fd) => console.log(code, fd))`
  t.same(await running(t, { 'main.cjs': code }), ['ENOENT undefined'])
})
