import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { run } from './consumers/project.js'

t.setTimeout(300_000)

t.test('without the build tools, npm pack succeeds only if the clone has been built', async (t) => {
  // A folder within the repository would find the repository's build tools.
  const cwd = mkdtempSync(join(tmpdir(), 'gyre-pack-'))
  t.teardown(() => rmSync(cwd, { recursive: true }))
  for (const file of ['package.json', 'build/prepare.js']) cpSync(file, join(cwd, file))
  const own = Object.entries(process.env).filter(([key]) => !/^(INIT_CWD|npm_)/.test(key))
  const pack = () => run('npm', ['pack'], { cwd, env: Object.fromEntries(own) })
  const tarballs = () => readdirSync(cwd).filter((name) => name.endsWith('.tgz'))

  const failure = { stderr: /run "npm ci" in .*, then pack it again/ }
  await t.rejects(pack(), failure)
  mkdirSync(join(cwd, 'dist/lib'), { recursive: true })
  await t.rejects(pack(), failure, 'an interrupted build is not enough')
  t.same(tarballs(), [])

  writeFileSync(join(cwd, 'dist/lib/index.js'), '')
  await pack()
  t.equal(tarballs().length, 1)
})
