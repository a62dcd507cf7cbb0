import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import '../support/children.js'
import { run as gyre } from '../../lib/cli/dispatch.js'
import { FakeTerminal } from '../cli/terminal.js'
import { freePort } from '../support/free-port.js'
import { bin, complaints, project, run, TSC } from './consumers/project.js'

// Uses the built package from projects with various compilers, bundlers and module systems.
// test/package/consumers.slow.test.ts covers more TypeScript settings.

t.test('a strict program compiles with nodenext module resolution', async (t) => {
  t.equal(await complaints(t, TSC, '--module', 'nodenext'), '')
})

t.test('a program runs after esbuild has bundled it into one file', async (t) => {
  const cwd = project(t, { 'package.json': '{"type":"module"}' })
  // This is the banner that docs/installation.md recommends.
  const banner =
    "--banner:js=import { createRequire as from } from 'node:module'; const require = from(import.meta.url);"
  const flags = ['--bundle', '--platform=node', '--format=esm', '--outfile=out.mjs', banner]
  await run(bin('esbuild'), ['service.ts', ...flags, '--external:hyperswarm'], { cwd })
  const { stdout } = await run(process.execPath, ['out.mjs'], { cwd })
  t.equal(stdout, 'slots: 16 true\n')
})

t.test('a CommonJS program can require gyre', async (t) => {
  const text = `
    const { joinCluster } = require('gyre')
    joinCluster({ bind: '127.0.0.1:0' }).then((cluster) => cluster.leave()).then(() => console.log('left'))
  `
  const cwd = project(t, { 'package.json': '{}', 'program.cjs': text })
  const { stdout } = await run(process.execPath, ['program.cjs'], { cwd })
  t.equal(stdout, 'left\n')
})

t.test('gyre init creates a service that works without changes', async (t) => {
  const dir = t.testdir()
  const cwd = join(dir, 'shop')
  /** Runs `gyre init`, and returns its exit code and output. */
  const init = async (...folders: string[]): Promise<readonly [code: number, said: string]> => {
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
  // Link the dependencies instead of running `npm install`.
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(process.cwd(), join(cwd, 'node_modules/gyre'))
  symlinkSync(join(process.cwd(), 'node_modules/@types'), join(cwd, 'node_modules/@types'))
  const { name, scripts } = JSON.parse(readFileSync(join(cwd, 'package.json'), 'utf8'))
  t.same([name, scripts.test], ['shop', 'tsc && node --test dist/test/'])
  await run(TSC, [], { cwd })
  const { stdout } = await run(process.execPath, ['--test', 'dist/test/'], { cwd })
  t.match(stdout, /# pass 1\n# fail 0/)
  // Start the service with the commands from its README, but on free ports.
  const commands = readFileSync(join(cwd, 'README.md'), 'utf8').match(
    /(?<=^node dist\/src\/main.js ).*$/gm,
  )!
  const ports = new Map<string, string>()
  for (const [port] of commands.join().matchAll(/\b\d{4}\b/g))
    ports.set(port, `${await freePort()}`)
  const start = async (command: string): Promise<Running> => {
    const own = command.replaceAll(/\b\d{4}\b/g, (port) => ports.get(port)!)
    const child = spawn(process.execPath, ['dist/src/main.js', ...own.split(' ')], { cwd })
    t.teardown(() => child.kill('SIGKILL'))
    let said = ''
    child.stdout.on('data', (data) => (said += String(data)))
    const ready = /listening on (http:\S+); the cluster endpoint is/
    while (!ready.test(said)) await once(child.stdout, 'data')
    const [, page = ''] = /status page: (http:\S+)/.exec(said) ?? []
    return { child, url: ready.exec(said)![1], page }
  }
  const [one, two] = [await start(commands[0]), await start(commands[1])]
  const visit = async ({ url }: Running): Promise<string> => {
    return (await fetch(`${url}/visits/ada`)).text()
  }
  t.equal(await visit(one), '1\n')
  t.equal(await visit(two), '2\n')
  t.equal(await (await fetch(`${two.url}/visits/constructor`)).text(), '1\n')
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
  for (const signal of ['SIGTERM', 'SIGTERM', 'SIGHUP'] as const) one.child.kill(signal)
  const exit = once(one.child, 'exit')
  let visits = 2
  while (one.child.exitCode === null) t.equal(await visit(two), `${++visits}\n`)
  t.same(await exit, [0, null])
  t.match(await ended, /^: open/)
  t.equal(await visit(two), `${++visits}\n`)
  const again = await start(commands[0])
  // The counts must stay correct while slots move back to the restarted process.
  for (const end = performance.now() + 2_000; performance.now() < end;) {
    const [first, second] = [await visit(again), await visit(two)]
    if (first === `${++visits}\n` && second === `${++visits}\n`) continue
    return t.fail(`got ${first} and ${second} for ${visits}`)
  }
})

/** A running process of the service that `gyre init` created. */
interface Running {
  readonly child: ChildProcess
  readonly url: string
  readonly page: string
}
