import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import t, { type Test } from 'tap'
import '../support/children.js'
import { type Build, COMMON_BUILDS, OTHER_BUILDS, run, TOOLS } from './bundlers/bundlers.js'
import { freePort } from '../support/free-port.js'
import { isSoak } from '../support/soak.js'
import { until } from '../support/until.js'

// Builds the service that `gyre init` writes, and runs each build away from node_modules. With the
// argument "all", which `npm run test:soak -- bundlers` passes, the test covers every tool.

const root = mkdtempSync(join(tmpdir(), 'gyre-bundlers-'))
const project = join(root, 'service')
t.setTimeout(900_000)
t.teardown(() => rmSync(root, { recursive: true }))

await run(root, [process.execPath, resolve('dist/lib/cli/main.js'), 'init', 'service'])
await run(project, ['npm', 'install', '--prefer-offline', '--no-audit', '--no-fund'])
await run(project, [resolve('node_modules/typescript-native/bin/tsc')])
if (isSoak)
  await run('extras/bundlers', ['npm', 'ci', '--ignore-scripts', '--no-audit', '--no-fund'])

/** Starts a build of the service, and resolves once the service listens. */
async function start(t: Test, cwd: string, [program, ...args]: string[], flags: string[]) {
  const keyFile = `--key-file=${join(project, 'cluster.key')}`
  const common = ['--port=0', '--page=127.0.0.1:0', '--store=memory', keyFile]
  const preload = `--require=${resolve('test/package/bundlers/block.cjs')}`
  // PORT and HOSTNAME are for the web server of Next.js.
  const env = { PATH: process.env.PATH, PORT: String(await freePort()), HOSTNAME: '127.0.0.1' }
  const child = spawn(program, [preload, ...args, ...common, ...flags], { cwd, env })
  const exited = once(child, 'exit')
  t.teardown(() => (child.kill('SIGKILL'), exited))
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text))
  await until(() => output.includes('listening on') || child.exitCode !== null, 60_000)
  if (child.exitCode !== null) throw new Error(`the service exited: ${output}`)
  const [url, page] = [/listening on (\S+);/, /status page: (\S+)/].map(
    (one) => one.exec(output)![1],
  )
  const states = async (): Promise<string[]> => {
    const { members } = (await (await fetch(`${page}status`)).json()) as {
      members: { state: string }[]
    }
    return members.map(({ state }) => state)
  }
  return { child, url, page, states, hasPrinted: (text: string) => output.includes(text) }
}

/** Starts two copies, and resolves with the states in which one sees the other during a block. */
async function check(t: Test, folder: string, command: string[], flags: string[]) {
  const endpoints = [await freePort(), await freePort()].map((port) => `127.0.0.1:${port}`)
  const [first, second] = await Promise.all(
    endpoints.map((bind) =>
      start(t, folder, command, [`--bind=${bind}`, `--seeds=${endpoints}`, ...flags]),
    ),
  )
  await until(async () => String(await first.states()) === 'alive,alive', 60_000)
  const visit = async ({ url }: { url: string }) => (await fetch(`${url}/visits/ada`)).text()
  t.same([await visit(first), await visit(second)], ['1\n', '2\n'], 'the copies share their state')
  t.match(await (await fetch(first.page)).text(), /<script>.{10000}/s, 'the status page is served')
  t.match(await (await fetch(`${first.page}metrics`)).text(), /^gyre_members\{/m)

  const seen = new Set<string>()
  second.child.kill('SIGUSR2')
  await until(async () => {
    for (const state of await first.states()) seen.add(state)
    return second.hasPrinted('unblocked')
  }, 60_000)
  return seen
}

/** Builds the service, and moves the result to a folder that has no node_modules above it. */
async function deploy(build: Build): Promise<[folder: string, command: string[]]> {
  const command = await build(project)
  const folder = join(mkdtempSync(join(root, 'deployed-')), 'out')
  renameSync(join(project, 'out'), folder)
  return [folder, command]
}

for (const [name, build] of Object.entries({ ...COMMON_BUILDS, ...(isSoak && OTHER_BUILDS) })) {
  await t.test(`${name}: the service joins, serves its page and survives a block`, async (t) => {
    t.setTimeout(400_000)
    const [folder, command] = await deploy(build)
    t.notOk(existsSync(join(folder, 'node_modules/gyre')), 'the gyre package is not deployed')
    // Hide the project's packages too, because a bundle can contain their absolute paths.
    renameSync(join(project, 'node_modules'), join(project, 'hidden'))
    t.teardown(() => renameSync(join(project, 'hidden'), join(project, 'node_modules')))
    t.notOk(
      (await check(t, folder, command, ['--thread'])).has('faulty'),
      'no copy is declared faulty',
    )
  })
}

await t.test('gyre can be required from a module loader that has no ES modules', async (t) => {
  const program = `const { simulate } = require('gyre/commonjs/sim')
    const { joinCluster } = require('gyre/commonjs')
    simulate({ nodes: 2, program: () => joinCluster() }, (world) => world.sleep(5_000))
      .then(() => console.log('simulated'))`
  const flags = ['--no-experimental-require-module', '--input-type=commonjs', '--eval', program]
  t.equal((await run(project, [process.execPath, ...flags])).stdout, 'simulated\n')
})

if (isSoak) {
  await t.test('without the thread, the same block gets a copy declared faulty', async (t) => {
    t.setTimeout(400_000)
    const [folder, command] = await deploy(COMMON_BUILDS['esbuild (ES module)'])
    t.ok((await check(t, folder, command, [])).has('faulty'))
  })

  await t.test('Jest runs CommonJS and ES module tests with the documented lines', async (t) => {
    t.setTimeout(400_000)
    cpSync('test/package/bundlers/jest', join(project, 'jest'), { recursive: true })
    const jest = (config: object, flags: string[], file: string) => {
      writeFileSync(join(project, 'jest/package.json'), JSON.stringify({ jest: config }))
      const command = [
        process.execPath,
        ...flags,
        join(TOOLS, 'jest/bin/jest.js'),
        '--no-cache',
        file,
      ]
      return run(join(project, 'jest'), [...command, '--testMatch', '**/*.?js'])
    }
    const moduleNameMapper = { '^gyre(/.*)?$': 'gyre/commonjs$1' }
    t.match(
      (await jest({ moduleNameMapper }, [], 'required.cjs')).stderr,
      /Tests: +3 passed, 3 total/,
    )
    t.match(
      (await jest({ moduleNameMapper }, [], 'mocked.cjs')).stderr,
      /Tests: +2 passed, 2 total/,
    )
    await t.rejects(jest({}, [], 'required.cjs'), 'Jest fails without the documented line')
    const { stderr } = await jest({}, ['--experimental-vm-modules'], 'imported.mjs')
    t.match(stderr, /Tests: +2 passed, 2 total/)
  })
}
