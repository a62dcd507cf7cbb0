import { writeFileSync } from 'node:fs'
import t from 'tap'
import { entryOf, running } from '../../exec/programs.js'

const STYLES = {
  synchronous: `fs[name + 'Sync']`,
  callback: `require('util').promisify(fs[name])`,
  promise: `fs.promises[name]`,
}

for (const [style, method] of Object.entries(STYLES)) {
  t.test(`files age in virtual time with the ${style} functions`, async (t) => {
    const entry = entryOf(t, {
      'main.cjs': `const fs = require('fs'), call = async (name, ...args) => ${method}(...args)
      const folder = __filename + '.lock', file = folder + '/a', copy = folder + '/b'
      async function report(label, path, options) {
        await require('timers/promises').setTimeout(10_000)
        const { mtime, ctime, birthtime } = await call('stat', path, options)
        console.log(label, ...[mtime, ctime, birthtime].map((at) => Math.round((Date.now() - at) / 1_000)))
      }
      (async () => {
        await report('existing', __filename)
        await report('from the test', __filename + '.data')
        await call('mkdir', folder)
        await report('created', folder)
        await call('mkdir', folder).catch(() => {})
        await report('refused', folder)
        await call('writeFile', file, 'a')
        await report('parent', folder)
        await call('appendFile', file, 'b')
        await report('appended', file, { bigint: true })
        fs.appendFileSync(file, '')
        await call('readFile', file)
        await call('rename', file, copy)
        await report('renamed', copy)
        await call('utimes', copy, new Date(), new Date(Date.now() + 60_000))
        await report('explicit', copy)
        await call('copyFile', copy, file)
        await report('copied', file)
        await report('temporary', await call('mkdtemp', file))
      })()`,
    })
    const output = await running(t, entry, async (world) => {
      writeFileSync(`${entry}.data`, 'a')
      await world.sleep(100_000)
      return world.node(0).output
    })
    t.same(output, [
      'existing 10 10 10',
      'from the test 19 19 19',
      'created 10 10 10',
      'refused 20 20 20',
      'parent 10 10 30',
      'appended 10 10 20',
      'renamed 20 10 30',
      'explicit -50 10 40',
      'copied 10 10 10',
      'temporary 10 10 10',
    ])
  })
}

t.test('links do not change the times that a program has set', async (t) => {
  const code = `const fs = require('fs'), at = new Date(Date.now() + 60_000), link = __filename + '.link'
    fs.utimesSync(__filename, at, at)
    for (const create of [fs.symlinkSync, fs.linkSync]) {
      create(__filename, link)
      // The real ctime has a resolution of several milliseconds.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 12)
      fs.unlinkSync(link)
      const { atime, mtime } = fs.statSync(__filename)
      console.log(atime - at, mtime - at)
    }`
  t.same(await running(t, { 'main.cjs': code }), ['0 0', '0 0'])
})
