import util from 'node:util'
import t from 'tap'
import { entryOf, running } from '../../exec/programs.js'

const FORMATTER = `const before = Error.prepareStackTrace
  Error.prepareStackTrace = (error, sites) => sites?.slice(0, 2).map((one) => one.getFileName()) ?? error.message
  const [stack] = [0].map(() => new Error().stack)
  const direct = Error.prepareStackTrace(new Error('no call sites'))
  Error.prepareStackTrace = before;`

t.test(
  'a call site names a file with an apostrophe, and no file for a built-in function',
  async (t) => {
    const entry = entryOf(t, { "ann's.cjs": `${FORMATTER} console.log(JSON.stringify(stack))` })
    t.same(await running(t, entry), [JSON.stringify([entry, null])])
  },
)

t.test('a program can call its stack formatter without call sites', async (t) => {
  t.same(await running(t, { 'main.cjs': `${FORMATTER} console.log(direct)` }), ['no call sites'])
})

t.test('util.getCallSites names the file and the line of each caller', async (t) => {
  const entry = entryOf(t, {
    'main.mjs': `import callers from './callers.cjs'
      for (const [first, second] of [2, undefined, { sourceMap: false }].map(callers)) {
        console.log(first.scriptName, first.lineNumber, second.scriptName, second.lineNumber)
      }
      console.log(new Function('call', 'return call(2)')(callers).length, typeof new Error().stack)`,
    'callers.cjs': `module.exports = (given) => require('util').getCallSites(given)`,
  })
  const line = `${entry.replace('main.mjs', 'callers.cjs')} 1 ${entry} 2`
  await running(t, entry, (world) => {
    t.same(world.node(0).output, [line, line, line, '2 string'])
    t.match(
      util.getCallSites(1)[0].scriptName,
      'call-site-names.test',
      'the test sees its own frame',
    )
  })
})
