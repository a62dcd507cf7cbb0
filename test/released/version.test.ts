import { execFileSync, execSync } from 'node:child_process'
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { VERSION } from '../../lib/base/version.js'
import { ALL_RELEASES, built, nameOf, PREVIOUS_RELEASE } from './releases.js'

const UPGRADE_NOTES = 'UPGRADING.md'

const read = (...path) => readFileSync(join(...path), 'utf8')
const versionIn = (...path) => JSON.parse(read(...path)).version
const show = (commit, file) => execFileSync('git', ['show', `${commit}:${file}`])
const versionOf = (commit) => JSON.parse(show(commit, 'package.json')).version
const previous = built(PREVIOUS_RELEASE)

t.test('the version exceeds that of the previous release', async (t) => {
  const before = versionIn(previous, 'package.json')
  t.ok(VERSION.localeCompare(before, 'en', { numeric: true }) > 0, `${VERSION} exceeds ${before}`)
  for (const file of ['package.json', 'package-lock.json']) t.equal(versionIn(file), VERSION, file)
  t.equal(/^## (.*)/m.exec(read('CHANGELOG.md'))[1], VERSION, 'the release notes start with it')
  t.match(read('docs/installation.md'), `gyre-${VERSION}.tgz`)
})

t.test('the manual names the current and the previous release by version', async (t) => {
  const [before, ...older] = new Set(ALL_RELEASES.map(versionOf).toReversed())
  const rows = read('docs/reference/compatibility.md').matchAll(/^\| ([\d.]+) +\| (\w+)/gm)
  t.same(
    Array.from(rows, ([, version, status]) => [version, status]),
    [[VERSION, 'Current'], [before, 'Previous'], ...older.map((version) => [version, 'Older'])],
  )
  t.match(read(UPGRADE_NOTES), `\n## From ${before} to ${VERSION}\n`)
})

t.test('only the upgrade notes name the commits of releases', async (t) => {
  const manual = readdirSync('docs', { recursive: true }).map((file) => join('docs', file))
  const pages = [...readdirSync('.'), ...manual].filter((file) => file.endsWith('.md'))
  const commit = new RegExp(ALL_RELEASES.map(nameOf).join('|'))
  t.same(
    pages.filter((page) => commit.test(read(page))),
    [UPGRADE_NOTES],
  )
})

t.test('the upgrade notes identify each build of 0.1.0', async (t) => {
  const builds = ALL_RELEASES.filter((commit) => versionOf(commit) === '0.1.0')
  const rows = read(UPGRADE_NOTES).matchAll(/^\| (\w{8}) +\| +(\d+) /gm)
  t.same(
    Array.from(rows, ([, name, size]) => [name, Number(size)]).toReversed(),
    builds.map((commit) => [commit.slice(0, 8), show(commit, 'README.md').length]),
  )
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
