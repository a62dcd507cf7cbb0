import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { checkFastifyForm } from '../../docs/fastify.js'
import { run } from '../../package/consumers/project.js'
import { isSoak } from '../../support/soak.js'
import { installedProject } from './installed-project.js'

// Simulates services in a project that has installed gyre from a tarball.

const timeout = 1_800_000
t.setTimeout(timeout)
const project = await installedProject(t)
const tool = (path: string) => join(project, 'node_modules', path)
const SIM = [tool('gyre/dist/lib/cli/main.js'), 'sim']
const SEARCH = join(project, 'first-failure.mjs')
cpSync('test/sim/services/first-failure.js', SEARCH)
const tokenIn = (text: string) => /gyre sim replay (\S+)/.exec(text)![1]

/** Copies a folder into the project, and returns a function that runs Node.js in the copy. */
function folder(name: string, from: string, files: Record<string, string> = {}) {
  const cwd = join(project, name)
  cpSync(from, cwd, { recursive: true })
  for (const [file, text] of Object.entries({ 'package.json': '{"type":"module"}', ...files })) {
    writeFileSync(join(cwd, file), text)
  }
  return async (args: string[], env = {}) => {
    const options = { cwd, env: { PATH: process.env.PATH, NO_COLOR: '1', ...env } }
    const {
      code = 0,
      stdout,
      stderr,
    } = await run(process.execPath, args, options).catch((error) => error)
    return { code, text: stdout + stderr }
  }
}

const IMPORTS = "import { simulate } from 'gyre/sim'\nimport cases from './cases.cjs'\n"
const inRunners = folder('runners', 'test/sim/services/runners', {
  'node.js': `${IMPORTS}import { test } from 'node:test'\ncases(test, simulate)`,
  'imported.test.js': `${IMPORTS}cases(test, simulate)`,
  'required.cjs': "require('./cases.cjs')(test, require('gyre/sim').simulate)",
})
const elsewhere = folder('another/folder', 'test/sim/services/runners')
const JEST = [tool('jest/bin/jest.js'), '--no-cache', '--transform={}', '--testTimeout=120000']
const MAPPER = '--moduleNameMapper={"^gyre(/.*)?$":"gyre/commonjs$1"}'
const RUNNERS = {
  'node:test': ['--test', '--test-reporter=spec', 'node.js'],
  Vitest: [tool('vitest/vitest.mjs'), 'run', '--globals', '--testTimeout=120000'],
  'Jest with ES modules': ['--experimental-vm-modules', ...JEST],
  'Jest with CommonJS': [...JEST, MAPPER, '--testMatch=**/required.cjs'],
}

t.test('every runner runs a service and explains its failure', { timeout }, async (t) => {
  const traces = new Set()
  for (const [name, args] of Object.entries(RUNNERS)) {
    const { text } = await inRunners(args)
    t.match(text, /pass 1\n.*fail 1|1 failed(,| \|) 1 passed/, `${name} passes one test`)
    t.match(
      text,
      /a partition separates[^]*owns 8 slots[^]*thrown on node-2[^]*shop\.ts:10/,
      `${name} prints the details`,
    )
    traces.add(/trace (\w{16})/.exec(text)?.[1])
  }
  t.equal(traces.size, 1)
})

t.test("a sweep's failure replays and shrinks in another folder", { timeout }, async (t) => {
  const swept = await inRunners([...SIM, 'sweep', 'shop.sim.js', '--seeds=1..2'])
  t.match(swept, { code: 1, text: /node 0: this member is alone\n.*\(shop\.ts:10/ })
  const shrunk = await elsewhere([...SIM, 'shrink', tokenIn(swept.text)])
  t.match(shrunk.text, '2 → 1 faults')
  for (const { text } of [swept, shrunk]) {
    const replayed = await elsewhere([...SIM, 'replay', tokenIn(text)])
    t.match(replayed, { code: 1, text: 'the same check failed' })
  }
})

t.test('the PostgreSQL recipe of the guide passes and repeats', { timeout }, async (t) => {
  const inShop = folder('shop', tool('gyre/examples/simulated-postgres'))
  const result = await inShop([...SIM, 'run', 'postgres.sim.js', '--twins'])
  t.equal(result.code, 0, 'the runs pass', result)
  t.notMatch(result.text, 'warning: ')
})

t.test('the PostgreSQL recipe drops only the schemas of earlier runs', { timeout }, async (t) => {
  const inRecipe = folder('recipe', tool('gyre/examples/simulated-postgres'))
  cpSync('test/sim/services/pglite-runs.js', join(project, 'recipe/runs.js'))
  t.same(await inRecipe(['runs.js']), { code: 0, text: '3\n3\n' })
})

t.test("the PostgreSQL recipe lets connections share PGlite's session", { timeout }, async (t) => {
  const inRecipe = folder('session', tool('gyre/examples/simulated-postgres'))
  cpSync('test/sim/services/pglite-session.js', join(project, 'session/session.js'))
  t.same(await inRecipe(['session.js']), { code: 0, text: '' })
})

const inMonitor = folder('monitor', 'test/sim/services/monitor')
const BUGS = {
  stale: 'was lost',
  double: 'charged twice',
  unfenced: 'was lost',
  zombie: 'hasOneWatcher',
}

// The remaining tests take minutes.
for (const [BUG, symptom] of isSoak ? Object.entries(BUGS) : []) {
  t.test(`a sweep finds and shrinks the planted bug "${BUG}"`, { timeout }, async (t) => {
    const seed = parseInt((await inMonitor([SEARCH, 'monitor.sim.js'], { BUG })).text)
    const sim = (...args: string[]) => inMonitor([...SIM, ...args], { BUG })
    const swept = await sim('sweep', 'monitor.sim.js', `--seeds=${seed}..${seed}`)
    t.match(swept, { code: 1, text: symptom }, `seed ${seed} fails`)
    const { text } = await sim('shrink', tokenIn(swept.text))
    t.match(text, /4 → [0-2] faults/, text.split('\n')[0])
    t.match(await sim('replay', tokenIn(text)), { code: 1, text: symptom })
    const repaired = await inMonitor([...SIM, 'replay', tokenIn(text)])
    t.match(repaired.text, /^ {2}pass$/m, 'the correct service passes the shrunk run')
  })
}

if (isSoak) {
  t.test('the correct monitor passes 100 seeds', { timeout }, async (t) => {
    t.same(await inMonitor([SEARCH, 'monitor.sim.js']), { code: 0, text: 'none\n' })
  })
}

t.test("the manual's form for Fastify routes the WebSockets of @fastify/websocket", (t) =>
  checkFastifyForm(t, project, { hasWebSockets: true }),
)
