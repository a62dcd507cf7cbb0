import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import t, { type Test } from 'tap'
import '../support/children.js'
import { run as gyre } from '../../lib/cli/dispatch.js'
import { FakeTerminal } from '../cli/terminal.js'
import { followCrashAdvice } from '../examples/crash-advice.js'
import { freePort } from '../support/free-port.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { silentSeed } from '../support/silent-seed.js'
import { until } from '../support/until.js'
import { run, TSC } from './consumers/project.js'

// Creates a service with `gyre init`, and follows its README with other ports. The tests build on each
// other's data. The short form uses its own Node.js, which is the oldest, and the newest.
// `npm run test:soak -- new-service` also uses the versions in between.

const dir = mkdtempSync(join(tmpdir(), 'gyre-service-'))
const cwd = join(dir, 'shop')
t.teardown(() => rmSync(dir, { recursive: true }))
t.setTimeout(600_000)

const node = process.execPath
const read = (file: string): string => readFileSync(join(cwd, file), 'utf8')
const link = (name: string, to: string): void => symlinkSync(to, join(cwd, 'node_modules', name))
const ports = new Map<string, string>()
for (const port of [3000, 3001, 3002, 7101, 7102, 9701, 9702]) {
  ports.set(`${port}`, `${await freePort()}`)
}

/** Returns the arguments of the README's commands for one host that start with `prefix`. */
function commandsOf(prefix: string): string[][] {
  const lines = read('README.md').split('\n')
  return lines
    .filter((line) => line.startsWith(`${prefix} `) && !line.includes('DATABASE_HOST'))
    .map((line) => line.slice(prefix.length + 1).replaceAll(/\b\d{4}\b/g, (one) => ports.get(one)!))
    .map((line) => line.split(' '))
}

/** Starts the service, and resolves once it listens. */
async function start(t: Test, args: readonly string[], settings: NodeJS.ProcessEnv = {}) {
  const env = { PORT: ports.get('3000'), ...settings }
  // `--watch` starts a second process, which the teardown reaches through the process group.
  const child = spawn(node, args, { cwd, env, detached: true })
  const exited = once(child, 'exit')
  const stop = (signal: NodeJS.Signals): Promise<unknown[]> => {
    if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid!, signal)
    return exited
  }
  t.teardown(() => stop('SIGKILL'))
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text))
  const hasStarted = (times: number) => until(() => output.split('listening on').length > times)
  await hasStarted(1).catch(() => Promise.reject(new Error(output)))
  const [, url] = /listening on (\S+);/.exec(output)!
  const [, page] = /status page: (\S+)/.exec(output) ?? []
  const visit = async (user = 'ada'): Promise<number> => {
    return Number(await (await fetch(`${url}/visits/${user}`)).text())
  }
  return { child, url, page, output, visit, stop, hasStarted }
}

async function command(args: readonly string[]): Promise<string> {
  return (await run(node, [resolve('dist/lib/cli/main.js'), ...args], { cwd })).stdout
}

let visits = 0

t.test('gyre init creates the service, and rejects unsuitable folders', async (t) => {
  /** Runs `gyre init`, and returns its exit code and output. */
  const init = async (...folders: string[]): Promise<readonly [code: number, output: string]> => {
    const terminal = new FakeTerminal()
    const code = await gyre(['init', ...folders], terminal)
    return [code, [...terminal.lines, ...terminal.errors].join('\n')]
  }
  const file = join(dir, 'file')
  writeFileSync(file, '')
  t.match(await init(file), [64, /cannot write .*file: ENOTDIR/])
  const { PATH } = process.env
  process.env.PATH = dir
  t.match(await init(cwd), [64, /cannot bundle gyre .* 'npm pack' failed: .*ENOENT/])
  process.env.PATH = PATH
  t.match(await init(cwd), [
    0,
    /created .*shop\. To try it, run: cd .*shop && npm install && npm test$/,
  ])
  t.match(await init(cwd), [64, /shop" is not empty; choose a new or empty folder \[BAD_OPTION\]$/])
  t.match(await init(), [64, /expected one folder/])
  t.match(await init('My Shop'), [64, /a folder name of up to 50 lowercase letters/])
  t.equal(JSON.parse(read('package.json')).name, 'shop')
  // Link the dependencies instead of running `npm install`.
  mkdirSync(join(cwd, 'node_modules/.bin'), { recursive: true })
  link('gyre', process.cwd())
  link('@types', resolve('node_modules/@types'))
  link('.bin/tsc', TSC)
})

t.test('its tests pass', async (t) => {
  const env = { PATH: [dirname(node), join(cwd, 'node_modules/.bin')].join(delimiter) }
  const { scripts } = JSON.parse(read('package.json'))
  const { stdout } = await run(scripts.test, [], { cwd, env, shell: true })
  t.match(stdout, / pass 4\n.* fail 0\n/)
})

t.test('a store that is misspelt or lacks its driver gets a clear error', async (t) => {
  const main = (...args: string[]) => run(node, args, { cwd, timeout: 60_000 })
  const fails = (message: RegExp) => ({ code: 1, stderr: message })
  await t.rejects(main('dist/src/main.js', '--store=memroy'), fails(/expected the store/))
  await t.rejects(
    main('dist/src/main.js', `--store=postgres://127.0.0.1:${await freePort()}`),
    fails(/run: npm install pg@8/),
  )
})

t.test('one process keeps its data when a file is saved, and when it is killed', async (t) => {
  const { scripts } = JSON.parse(read('package.json'))
  const service = await start(t, scripts.dev.split('&& node ')[1].split(' '))
  t.equal(await service.visit(), ++visits)
  appendFileSync(join(cwd, 'dist/src/visits.js'), '\n')
  await service.hasStarted(2)
  t.equal(await service.visit(), ++visits)
  await service.stop('SIGKILL')
})

t.test('two processes continue with that data, and hand it off during a restart', async (t) => {
  await command(['keygen', 'admin.token'])
  const commands = commandsOf('node')
  const [one, two] = [await start(t, commands[0]), await start(t, commands[1])]
  t.same([await one.visit(), await two.visit()], [++visits, ++visits])
  t.equal(await two.visit('constructor'), 1)
  t.equal((await fetch(`${two.url}/readyz`)).status, 200)
  t.equal(
    (await fetch(`${two.url}/status`)).status,
    404,
    'the public port does not expose the cluster status',
  )
  // Keep an event stream open, as a browser that shows the status page would.
  const events = await fetch(new URL('/events', one.page))
  const ended = events.text()
  // A host that shuts down sends SIGTERM twice, and the closing terminal sends SIGHUP.
  const exits = (['SIGTERM', 'SIGTERM', 'SIGHUP'] as const).map((signal) => one.stop(signal))
  while (one.child.exitCode === null) t.equal(await two.visit(), ++visits)
  t.same(await exits[0], [0, null])
  t.match(await ended, /^: open/)
  t.equal(await two.visit(), ++visits)
  const again = await start(t, commands[0])
  // The counts must stay correct while slots move back to the restarted process.
  for (const end = performance.now() + 2_000; performance.now() < end;) {
    const [first, second] = [await again.visit(), await two.visit()]
    if (first === ++visits && second === ++visits) continue
    return t.fail(`got ${first} and ${second} for ${visits}`)
  }
})

t.test('the data moves to the stores for several hosts', async (t) => {
  const [, exporting, importing] = commandsOf('npx gyre')
  const commands = commandsOf('node')
  const source = await start(t, commands[0])
  t.match(await command(exporting), /exported 2 entities/)
  await source.stop('SIGTERM')
  const movesTo = async (t: Test, STORE: string, description: RegExp): Promise<void> => {
    const both = await Promise.all(commands.map((args) => start(t, args, { STORE })))
    t.match(both[0].output, description)
    t.equal(await both[0].visit('bob'), 1)
    t.match(await command(importing), /imported 2 entities/)
    t.equal(await both[1].visit(), visits + 1)
    for (const { stop } of both) t.same(await stop('SIGTERM'), [0, null])
  }
  await t.test('the memory store', (t) => movesTo(t, 'memory', /kept in the memory store/))
  await t.test('PostgreSQL', { skip: noPostgres }, async (t) => {
    const server = await startPostgres()
    t.teardown(() => server.stop())
    link('pg', resolve('node_modules/pg'))
    await movesTo(t, server.url, /kept in .*PostgreSQL/)
  })
})

for (const STORE of ['data.db', 'memory']) {
  t.test(`the advice in the status works after a crash, with ${STORE}`, async (t) => {
    const [first, second] = commandsOf('node')
    await start(t, first, { STORE })
    // Without a third process, the survivor would rightly report that it is isolated.
    await start(t, [...second, '--port=0', '--bind=127.0.0.1:0', '--page='], { STORE })
    let victim = await start(t, second, { STORE })
    await followCrashAdvice(t, {
      cwd,
      page: `127.0.0.1:${ports.get('9701')}`,
      forget: commandsOf('npx gyre')[0],
      kill: () => victim.stop('SIGKILL'),
      restart: async () => (victim = await start(t, second, { STORE })),
    })
  })
}

t.test('the service exits on a signal that arrives during its join', async (t) => {
  const seed = await silentSeed(t)
  const env = { STORE: 'memory', PORT: '0', SEEDS: seed.endpoint, MIN_MEMBERS: '2' }
  const child = spawn(process.execPath, ['dist/src/main.js'], { cwd, env })
  t.teardown(() => child.kill('SIGKILL'))
  const exited = once(child, 'exit')
  await seed.contacted
  child.kill('SIGTERM')
  // Without a handler, the signal would have killed the process, and process 1 would have lost it.
  t.same(await exited, [0, null])
})
