import { spawnSync } from 'node:child_process'
import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { init } from '../../lib/cli/init.js'
import { parseKey } from '../../lib/network/encryption/index.js'
import { isInImage } from '../support/docker-context.js'
import { posix } from '../support/systems.js'
import { FakeTerminal } from './terminal.js'

// The service itself is installed and tested in test/package/install.real.test.ts and
// test/package/new-service.release.real.test.ts.

/** Creates a minimal gyre package that contains the files that `init` needs. */
function packageIn(folder: string): string {
  const gyre = join(folder, 'gyre')
  for (const template of ['examples/new-service', 'examples/workers-service']) {
    cpSync(template, join(gyre, template), { recursive: true })
  }
  mkdirSync(join(gyre, 'dist'))
  for (const file of ['README.md', 'LICENSE']) cpSync(file, join(gyre, file))
  const manifest = { name: 'gyre', version: '7.1.0', files: ['dist', 'examples'] }
  writeFileSync(join(gyre, 'package.json'), JSON.stringify(manifest))
  return gyre
}

t.test('a service created by a published gyre installs gyre from the registry', async (t) => {
  const folder = t.testdir()
  const gyre = packageIn(folder)
  writeFileSync(join(gyre, 'dist/published'), '')
  t.equal(await init([join(folder, 'shop')], new FakeTerminal(), gyre), 0)
  const { dependencies } = JSON.parse(readFileSync(join(folder, 'shop/package.json'), 'utf8'))
  t.equal(dependencies.gyre, '^7.1.0')
  t.equal(parseKey(readFileSync(join(folder, 'shop/cluster.key'), 'utf8')).id.length, 8)
  const manifest = readFileSync(join(folder, 'shop/kubernetes.yaml'), 'utf8')
  t.match(manifest, "{ name: CLUSTER, value: 'shop.$(POD_NAMESPACE)' }")
})

t.test('secrets and data stay out of git and of the image, and the sources do not', async (t) => {
  const folder = t.testdir()
  const gyre = packageIn(folder)
  writeFileSync(join(gyre, 'dist/published'), '')
  const secrets = ['cluster.key', 'new.key', 'key', 'admin.token', 'token', '.env', '.env.local']
  const hidden = [...secrets, 'src/old.key', 'src/.env', 'data.db', 'data.db-wal', 'visits.jsonl']
  const sources = ['package-lock.json', 'tsconfig.json', 'src/main.ts', 'src/token/sign.ts']
  for (const [template, ...own] of [['entities'], ['workers', 'targets.txt']]) {
    const cwd = join(folder, template)
    await init([cwd, '--template', template], new FakeTerminal(), gyre)
    mkdirSync(join(cwd, 'src/token'))
    const all = [...hidden, ...sources, ...own]
    spawnSync('git', ['init'], { cwd })
    const ignored = spawnSync('git', ['check-ignore', ...all], { cwd, encoding: 'utf8' }).stdout
    t.same(ignored.trim().split('\n'), hidden)
    const copied = [...all, '.git/config', '.npmrc'].filter((path) => isInImage(cwd, path))
    t.same(copied, [...sources, ...own])
  }
})

t.test("an image caches modules that its service imports, as the service's user", async (t) => {
  const folder = t.testdir()
  const gyre = packageIn(folder)
  writeFileSync(join(gyre, 'dist/published'), '')
  for (const template of ['entities', 'workers']) {
    const service = join(folder, template)
    await init([service, '--template', template], new FakeTerminal(), gyre)
    const read = (...path) => readFileSync(join(service, ...path), 'utf8')
    const source = readdirSync(join(service, 'src'))
      .map((file) => read('src', file))
      .join('\n')
    const dockerfile = read('Dockerfile')
    t.match(
      dockerfile,
      /^USER node$[^]*^ENV NODE_COMPILE_CACHE=\/home\/node\/.*\nRUN node --import=gyre /m,
    )
    for (const [, name] of dockerfile.matchAll(/--import=(\S+)/g)) t.match(source, `'${name}'`)
  }
})

t.test('both templates have the deployment files, and only one mentions a store', async (t) => {
  const folder = t.testdir()
  const gyre = packageIn(folder)
  writeFileSync(join(gyre, 'dist/published'), '')
  const create = (name: string, ...flags: string[]) =>
    init([join(folder, name), ...flags], new FakeTerminal(), gyre)
  await create('shop')
  await create('uptime', '--template', 'workers')
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8')
  for (const file of ['Dockerfile', 'kubernetes.yaml']) {
    t.match(read(`shop/${file}`), /STORE/)
    t.notMatch(read(`shop/${file}`), /entities>/)
    t.match(read(`uptime/${file}`), '/readyz')
    t.notMatch(read(`uptime/${file}`), /store|entities|new-service/i)
  }
  const others = readdirSync(join(folder, 'shop')).filter((name) => name !== 'deployed')
  t.same(readdirSync(join(folder, 'uptime')).toSorted(), [...others, 'targets.txt'].toSorted())
  t.same(Object.keys(JSON.parse(read('shop/package.json')).dependencies), ['gyre'])
  t.same(Object.keys(JSON.parse(read('uptime/package.json')).dependencies), ['gyre', 'p-limit'])
  t.equal(read('uptime/src/settings.ts'), read('shop/src/settings.ts'))
  t.match(read('uptime/README.md'), /^# uptime\n/)
  await t.rejects(create('other', '--template', 'constructor'), {
    message: '--template: expected entities or workers, got "constructor"',
  })
})

t.test('init reports the reason when npm cannot pack gyre', posix, async (t) => {
  const folder = t.testdir({ bin: {} })
  const gyre = packageIn(folder)
  const { PATH } = process.env
  t.teardown(() => (process.env.PATH = PATH))
  process.env.PATH = join(folder, 'bin')
  const begin = (name: string) => init([join(folder, name)], new FakeTerminal(), gyre)
  await t.rejects(begin('one'), { code: 'BAD_OPTION', message: /failed: .*ENOENT/ })
  const npm = join(folder, 'bin/npm')
  writeFileSync(npm, '#!/bin/sh\necho no room left >&2\nexit 1\n')
  chmodSync(npm, 0o755)
  await t.rejects(begin('two'), { code: 'BAD_OPTION', message: /failed: no room left/ })
})
