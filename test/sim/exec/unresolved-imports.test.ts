import { build } from 'esbuild'
import t from 'tap'
import { UnresolvedImports } from '../../../sim/exec/unresolved-imports.js'

/** Returns the discovered names, the number of builds, and the error of the last build. */
async function discoverIn(contents: string) {
  const names = new UnresolvedImports()
  const settings = { stdin: { contents }, bundle: true, write: false, metafile: true }
  let builds = 0
  const attempt = () => (builds++, build({ ...settings, logLevel: 'silent' }))
  const error = await names.discover(attempt).then(() => undefined, String)
  return { names, builds, error }
}

t.test('a missing module causes one more build, in which its name matches literally', async (t) => {
  const { names, builds, error } = await discoverIn(`import './[id].js'`)
  t.match(error, 'Could not resolve "./[id].js"')
  t.equal(builds, 2)
  t.same(
    ['./[id].js', './i.js', 'package'].map((name) => names.filter.test(name)),
    [true, false, true],
  )
})

t.test('a missing module is discovered even if the program catches the error', async (t) => {
  const { names, builds, error } = await discoverIn(`try { require('./optional.js') } catch {}`)
  t.same([names.has('./optional.js'), builds, error], [true, 2, undefined])
})

t.test('a syntax error is reported without another build', async (t) => {
  t.match(await discoverIn('const = 1'), { builds: 1, error: 'Expected identifier' })
})
