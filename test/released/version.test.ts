import { execFileSync, execSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { VERSION } from '../../lib/base/version.js'
import { built, PREVIOUS_RELEASE } from './releases.js'

const read = (...path) => readFileSync(join(...path), 'utf8')
const versionIn = (...path) => JSON.parse(read(...path)).version
const previous = built(PREVIOUS_RELEASE)

t.test('the version exceeds that of the previous release', async (t) => {
  const before = versionIn(previous, 'package.json')
  t.ok(VERSION.localeCompare(before, 'en', { numeric: true }) > 0, `${VERSION} exceeds ${before}`)
  for (const file of ['package.json', 'package-lock.json']) t.equal(versionIn(file), VERSION, file)
  t.equal(/^## (.*)/m.exec(read('CHANGELOG.md'))[1], VERSION, 'the release notes start with it')
  t.match(read('docs/installation.md'), `gyre-${VERSION}.tgz`)
})

t.test("the upgrade page's command installs the new code despite a warm cache", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'gyre-upgrade-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  const [project, unpacked] = [join(folder, 'project'), join(folder, 'package')]
  const flags = `--offline --no-audit --no-fund --cache "${join(folder, 'cache')}"`
  const run = (command) => execSync(`${command} ${flags}`, { cwd: project })
  const hasCodeOf = (build) => () => {
    execFileSync('diff', [
      '-rq',
      join(build, 'dist/chunks'),
      join(project, 'node_modules/gyre/chunks'),
    ])
  }
  // The tarballs have no dependencies, so that npm needs no registry.
  const pack = (build) => {
    const version = versionIn(build, 'package.json')
    rmSync(unpacked, { recursive: true, force: true })
    cpSync(join(build, 'dist/chunks'), join(unpacked, 'chunks'), { recursive: true })
    writeFileSync(join(unpacked, 'package.json'), JSON.stringify({ name: 'gyre', version }))
    execFileSync('tar', ['czf', `project/gyre-${version}.tgz`, 'package'], { cwd: folder })
    return `gyre-${version}.tgz`
  }
  mkdirSync(project)
  writeFileSync(join(project, 'package.json'), '{ "private": true }')
  const oldTarball = pack(previous)
  run(`npm install ./${oldTarball}`)
  t.throws(hasCodeOf('.'), 'the code of the previous release differs')

  pack('.')
  run(/^ *(npm install .*)$/m.exec(read('docs/operations/upgrading.md'))[1])
  t.doesNotThrow(hasCodeOf('.'), 'the command installs the new code')
  rmSync(join(project, oldTarball))
  run('npm ci')
  t.doesNotThrow(hasCodeOf('.'), 'the lock file installs the new code')
})
