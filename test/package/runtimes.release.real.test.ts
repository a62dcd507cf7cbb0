import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t, { type Test } from 'tap'
import '../support/children.js'
import { BUN } from '../support/runtimes.js'
import { isSoak } from '../support/soak.js'

// Runs the built package in the runtimes that docs/installation.md lists. Installing a runtime takes
// longer than testing it, so the short form installs only Deno, and uses the Bun of
// extras/long-tests. `npm run test:soak -- runtimes` installs and uses the latest versions of both.

const run = promisify(execFile)

/**
 * For each runtime: the npm package that provides it, the path of its executable, and its
 * arguments.
 */
const RUNTIMES: Readonly<Record<string, readonly [spec: string, path: string, ...args: string[]]>> =
  {
    Bun: ['@oven/bun-linux-x64', '@oven/bun-linux-x64/bin/bun'],
    Deno: ['@deno/linux-x64-glibc', '@deno/linux-x64-glibc/deno', 'run', '-A'],
  }

const isLinux = process.platform === 'linux' && process.arch === 'x64'

/** Installs runtimes in `dir`, and returns the command of each. */
async function install(dir: string, names: string[]): Promise<[name: string, command: string[]][]> {
  const specs = names.map((name) => RUNTIMES[name][0])
  const flags = ['--no-save', '--no-audit', '--no-fund', '--ignore-scripts']
  await run('npm', ['install', ...flags, ...specs], { cwd: dir })
  return names.map((name) => {
    const [, path, ...args] = RUNTIMES[name]
    return [name, [join(dir, 'node_modules', path), ...args]]
  })
}

/** Checks how Bun and Deno treat the stray errors of entities. */
async function checkStrayErrors(t: Test, name: string, cwd: string, [program, ...flags]: string[]) {
  const outcomeOf = async (...args: string[]): Promise<string> => {
    const { code = 0, stdout } = await run(program, [...flags, 'stray.mjs', ...args], {
      cwd,
    }).catch((error) => error)
    return `${stdout.replace(/^fault: .*/m, 'fault').replaceAll('\n', ', ')}exit ${code}`
  }
  const rolledBack = 'fault, count: 0, survived, exit 0'
  // Bun finishes a module's top-level `await` before it exits.
  const [rejected, thrown] = await Promise.all(
    ['rejection', 'exception'].map((kind) => outcomeOf('without gyre', kind, 'none')),
  )
  t.match([rejected, thrown], [/exit 1$/, /exit 1$/])
  const expected = {
    'during rejection none': rolledBack,
    'during rejection removed': rolledBack,
    'during rejection unhandledRejection':
      'fault, unhandledRejection: stray, count: 1, survived, exit 0',
    'after rejection none': 'fault, survived, exit 0',
    'uncontained rejection none': rejected,
    'beside rejection none': rejected,
    'during exception none': name === 'Deno' ? 'exit 1' : rolledBack,
    'beside exception none': thrown,
  }
  for (const [args, outcome] of Object.entries(expected)) {
    t.equal(await outcomeOf(...args.split(' ')), outcome, args)
  }
}

t.setTimeout(600_000)
t.test(
  'members, rings, HTTP routing, the simulator and containment work in the supported runtimes',
  { skip: !isLinux, timeout: 600_000 },
  async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'gyre-runtimes-'))
    t.teardown(() => rmSync(dir, { recursive: true }))
    writeFileSync(join(dir, 'package.json'), '{}')
    const commands = [
      ['Node.js', [process.execPath]],
      ...(isSoak
        ? await install(dir, ['Bun', 'Deno'])
        : [['Bun', [BUN]], ...(await install(dir, ['Deno']))]),
    ]
    mkdirSync(join(dir, 'node_modules'), { recursive: true })
    symlinkSync(process.cwd(), join(dir, 'node_modules/gyre'))
    cpSync('test/package/consumers/everything.mjs', join(dir, 'everything.mjs'))
    cpSync('test/entities/turns/stray-program.js', join(dir, 'stray.mjs'))
    for (const [name, [program, ...args]] of commands) {
      t.test(name, { skip: program === undefined && 'is not installed' }, async (t) => {
        const { stdout } = await run(program!, [...(args as string[]), 'everything.mjs'], {
          cwd: dir,
        })
        t.equal(stdout, 'fine\n')
        if (!name.startsWith('Node'))
          await checkStrayErrors(t, name, dir, [program!, ...(args as string[])])
      })
    }
  },
)
