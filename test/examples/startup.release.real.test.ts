import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import t, { type Test } from 'tap'
import '../support/children.js'
import { freePort } from '../support/free-port.js'
import { noPostgres, startPostgres } from '../support/postgres.js'

// Starts the examples from an installed package, using the commands in the documentation.

const page = readFileSync('docs/examples.md', 'utf8')
const [, further] = /`npm (?:i|install) ([\w@/ -]+)`[^`]*`(?:cd )?node_modules\/gyre`/.exec(page)!
const commands = [...page.matchAll(/^\| `node (examples\/[^\s`]+)([^`]*)`/gm)]

/**
 * Creates a new project, and installs gyre in it together with the packages that the documentation
 * lists. Returns the folder in which gyre is installed.
 */
function installed(t: Test): string {
  const modules = join(t.testdir(), 'node_modules')
  mkdirSync(join(modules, 'gyre'), { recursive: true })
  const args = ['pack', '--ignore-scripts', '--json', '--pack-destination', modules]
  const [{ filename }] = Object.values(
    JSON.parse(execFileSync('npm', args, { encoding: 'utf8' })),
  ) as any
  execFileSync('tar', [
    'xzf',
    join(modules, filename),
    '--strip-components=1',
    '-C',
    join(modules, 'gyre'),
  ])
  const { dependencies } = JSON.parse(readFileSync('package.json', 'utf8'))
  for (const name of [
    ...Object.keys(dependencies),
    ...further.replaceAll(/@\d+/g, '').split(' '),
  ]) {
    mkdirSync(dirname(join(modules, name)), { recursive: true })
    symlinkSync(resolve('node_modules', name), join(modules, name))
  }
  return join(modules, 'gyre')
}

t.test('every example starts', async (t) => {
  const cwd = installed(t)
  const programs = (readdirSync('examples', { recursive: true }) as string[]).filter((file) => {
    if (/^(ai-chat|webhooks)\//.test(file)) return file.endsWith('/start.js')
    return /^(worker|messages)\.js$|\/(server|worker|scheduler)\.js$/.test(file)
  })
  t.same(
    commands.map(([, file]) => file).toSorted(),
    programs.map((file) => `examples/${file}`).toSorted(),
  )
  for (const [, file, rest] of commands) {
    const args = rest.trim().split(/ +/).filter(Boolean)
    const database = args.findIndex((arg) => arg.startsWith('postgres:'))
    if (database >= 0) {
      if (noPostgres !== undefined) {
        t.skip(`${file}: ${noPostgres}`, () => {})
        continue
      }
      const server = await startPostgres()
      t.teardown(() => server.stop())
      args[database] = server.url
    }
    for (const [at, arg] of args.entries()) {
      if (/\d{4}$/.test(arg)) args[at] = arg.replace(/\d{4}$/, String(await freePort()))
      if (arg.startsWith('/tmp/')) args[at] = t.testdirName
    }
    const child = spawn(process.execPath, [file, ...args], { cwd })
    t.teardown(() => child.kill('SIGKILL'))
    let failure = ''
    child.stderr.on('data', (text) => (failure += text))
    const ended = once(child, 'exit')
    const first = await Promise.race([once(child.stdout, 'data'), ended])
    child.kill('SIGINT')
    const [code] = await ended
    const printed = String(first[0])
    t.ok(first[0] instanceof Buffer && !failure.includes('Error'), `${file}: ${printed}${failure}`)
    // Examples that run as services must leave the cluster and exit with code 0. The other two
    // examples print their first line before they install signal handlers, so their exit code is
    // not checked.
    if (printed.startsWith('{"ready":true')) t.equal(code, 0, file)
  }
})
