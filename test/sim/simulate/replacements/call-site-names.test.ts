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
