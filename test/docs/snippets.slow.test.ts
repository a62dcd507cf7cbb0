import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import { run } from '../../lib/cli/dispatch.js'
import { shippedScenarios } from '../../sim/scenarios/shipped.js'
import { EXPERIMENTS } from '../self-tests/experiments/index.js'
import { catalogue } from '../../sim/runs/catalogue.js'
import { registerSelfTests } from '../self-tests/register.js'
import { FakeTerminal } from '../cli/terminal.js'
import { project, run as compile, TSC } from '../package/consumers/project.js'
import { type Block, BLOCKS, DOCUMENTS } from './blocks.js'
import { runBlock } from './run-block.js'

// Checks that the code in the documentation works. Each code block is compiled against the built
// package and then run. A name that a block does not declare is treated as a placeholder for the
// reader's own code.

/** Type declarations for the variables that code blocks may use without declaring them. */
const GLOBALS = `
import type { Cluster, ClusterRing, SlotContext } from 'gyre'
declare global {
  const cluster: Cluster
  const [ring, jobs, users]: ClusterRing[]
  const own: SlotContext
}
`
/**
 * Matches the compiler errors that are expected. They are caused by packages without types, or by
 * placeholders for the reader's own code, such as `show`.
 */
const READERS = /error TS(2304|2552|18004|7016|2307)/
/**
 * Matches the only compiler errors that are reported for JavaScript blocks: unknown properties,
 * unknown exports and wrong numbers of arguments.
 */
const MISSING = /error TS(2339|2551|2554|2305|2724|2353)/

/** Redirects the imports of files that the reader has saved to the blocks of the same page. */
function withBlockImports({ code, where }: Block): string {
  const page = where.split(':')[0]
  return code.replaceAll(/from '\.\/([\w.]+)'/g, (original, name) => {
    const at = BLOCKS.findIndex((one) => one.savedAs === name && one.where.startsWith(page))
    return at < 0 ? original : `from './block-${at}.js'`
  })
}

t.test('every code block in the documentation compiles', async (t) => {
  const files = BLOCKS.map((block, at) => {
    const code = withBlockImports(block)
    return [`block-${at}.${block.isTyped ? 'ts' : 'js'}`, `${code}\nexport {}\n`] as const
  })
  const own = { 'package.json': '{"type":"module"}', 'globals.d.ts': GLOBALS }
  const cwd = project(t, { ...own, ...Object.fromEntries(files) })
  const wrongIn = async (ending: string, ...flags: string[]): Promise<string[]> => {
    const names = files.map(([name]) => name).filter((name) => name.endsWith(ending))
    const target = ['--target', 'es2023', '--module', 'nodenext', '--types', 'node']
    const args = ['--ignoreConfig', '--noEmit', '--skipLibCheck', ...target, ...flags]
    const compiled = compile(TSC, [...args, 'globals.d.ts', ...names], { cwd })
    const { stdout } = await compiled.catch((error) => error)
    const found = String(stdout).matchAll(/^block-(\d+)\.\w+\((\d+),.*$/gm)
    return [...found].map(([line, at, row]) => `${BLOCKS[Number(at)].where} + ${row}: ${line}`)
  }
  const typed = await wrongIn('.ts', '--strict', '--experimentalDecorators')
  const plain = await wrongIn('.js', '--allowJs', '--checkJs', '--strict', 'false')
  t.same(
    [...typed.filter((line) => !READERS.test(line)), ...plain.filter((line) => MISSING.test(line))],
    [],
  )
  t.ok(
    typed.length > 0 && plain.length > 0,
    'the compiler has run, and has reported the names that readers supply',
  )
})

t.test('every code block runs on four simulated members', async (t) => {
  const left = BLOCKS.filter(({ notRun }) => notRun !== undefined)
  for (const { where, notRun } of left) t.comment(`not run: ${where}: ${notRun}`)
  t.ok(left.length <= 2, 'at most two code blocks are not run')
  for (const block of BLOCKS) {
    const { where, notRun, needsSockets } = block
    // test/docs/snippets.release.real.test.ts runs the blocks that need sockets, and test/examples/examples.release.real.test.ts
    // runs the README's programs.
    if (notRun !== undefined || needsSockets || /^(README|docs\/tutorial)/.test(where)) continue
    // test/deploy/node-cluster.release.real.test.ts runs the files of the PM2 page together.
    if (where.includes('/pm2.md')) continue
    // test/docs/deployment.real.test.ts runs this page's program with its files.
    if (where.includes('/deployment.md')) continue
    // test/examples/swarm.release.real.test.ts runs this page's program on a private DHT.
    if (where.includes('/swarm.md')) continue
    // test/docs/web.release.real.test.ts runs the web guide on the real frameworks.
    if (where.includes('/web.md')) continue
    // test/package/next.release.real.test.ts runs this file in Next.js.
    if (where.includes('/installation.md')) continue
    // test/docs/queues.slow.test.ts runs the files for webhooks together.
    if (where.includes('/queues.md') && block.code.includes('post(')) continue
    // test/docs/entity-queries.real.test.ts runs the recipes of this page on PostgreSQL.
    if (where.includes('/entity-queries.md')) continue
    // test/docs/simulator-guide.slow.test.ts runs the files of these pages together.
    if (where.includes('guides/simulator')) continue
    // test/docs/deploy-changes.slow.test.ts deploys the code of this page.
    if (where.includes('/deploy-changes.md')) continue
    // test/docs/error-listeners.release.real.test.ts runs the blocks that listen for the errors of the process.
    if (block.code.includes('uncaughtException')) continue
    await t.resolves(runBlock(block), where)
  }
})

t.test('a failing code block is detected', async (t) => {
  const [block] = BLOCKS
  const run = (code: string): Promise<void> => runBlock({ ...block, isTyped: false, code })
  await t.rejects(run("await cluster.ring('new').run('ann', () => {})"), { code: 'NOT_OWNER' })
  await t.rejects(run('unknownName()'), ReferenceError)
  await t.rejects(run("jobs.each(() => { throw new Error('late') })"), { code: 'HANDLER_FAILED' })
})

t.test('every scenario and experiment that the documentation mentions exists', async (t) => {
  registerSelfTests()
  const shipped = shippedScenarios().map(({ name }) => name)
  const selfTests = [...EXPERIMENTS.map(({ name }) => name), ...catalogue.simulations.keys()]
  for (const name of DOCUMENTS) {
    const found = readFileSync(name, 'utf8').matchAll(
      /(gyre sim|npm run sim --)\s(?:run|sweep)\s([a-z][a-z0-9-]*)(?![\w.-])/g,
    )
    for (const [command, program, scenario] of found) {
      const known = program === 'gyre sim' ? shipped : [...shipped, ...selfTests]
      t.ok(known.includes(scenario), `${name}: ${command}`)
    }
  }
})

t.test('every command and flag that the documentation shows exists', async (t) => {
  const shell = new FakeTerminal()
  await run(['completion', 'bash'], shell)
  const words = new Map(
    [...shell.lines.join('\n').matchAll(/^ +([a-z]+)\) words='([^']*)'.* ;;$/gm)].map(
      ([, name, after]) => {
        return [name, new Set(after.split(' '))]
      },
    ),
  )
  for (const name of DOCUMENTS) {
    const text = readFileSync(name, 'utf8')
    const code = [...text.matchAll(/^ *```sh\n([^]*?)^ *```$|`([^`\n]+)`/gm)]
    const commands = code
      .flatMap(([, block, inline]) => (block ?? inline).split(/\n|&& |; /))
      .flatMap((line) => /^(?:npx )?gyre ([a-z]+)\b([^#]*)/.exec(line.trim()) ?? [])
    for (let at = 0; at < commands.length; at += 3) {
      const [whole, verb, rest] = commands.slice(at, at + 3)
      const known = words.get(verb)
      t.ok(known, `${name}: ${whole}`)
      for (const [flag] of rest.matchAll(/--[a-z-]+/g)) {
        t.ok(flag === '--help' || known?.has(flag), `${name}: ${whole}`)
      }
    }
  }
})

/**
 * Matches shell syntax that at least one of sh, zsh, cmd and PowerShell rejects or interprets
 * differently.
 */
const NOT_EVERYWHERE = /^\w+=|^(export|source) |\$|[`;|&*<~]|\\$|(^| )#|\/tmp\/|^npm .* -- /

/**
 * Extracts the shell commands from `sh` code blocks and from the usage comment at the top of an
 * example. Double-quoted strings are removed from the commands.
 */
function commandsIn(text: string): string[] {
  const blocks = [...text.matchAll(/^ *```sh\n([^]*?)\n *```$/gm)].flatMap(([, lines]) =>
    lines.split('\n'),
  )
  const usage =
    text.match(/(?<=^(?:\/\/ {5}|# {3}| {4}))(?:node|npx|npm|gyre|curl|kubectl|python3) .*/gm) ?? []
  return [...blocks, ...usage].map((line) => line.trim().replaceAll(/"[^"$`]*"/g, ''))
}

t.test('the documented commands use only syntax that works in every supported shell', async (t) => {
  const beside = ['examples', 'deploy'].flatMap((folder) => {
    const names = readdirSync(folder, { recursive: true }) as string[]
    return names
      .filter((name) => /\.(js|ts|py|md|yaml)$/.test(name))
      .map((name) => `${folder}/${name}`)
  })
  const commands = [
    ...DOCUMENTS,
    'SECURITY.md',
    'CHANGELOG.md',
    'test/self-tests/README.md',
    ...beside,
  ].flatMap((name) => {
    return commandsIn(readFileSync(name, 'utf8'))
  })
  t.ok(commands.length > 40)
  t.same(
    commands.filter((line) => NOT_EVERYWHERE.test(line)),
    [],
  )
  const posix = [
    'PORT=1 npm start',
    'npm start -- --port 1',
    'npm test # quick',
    'gyre sim merge *.json',
  ]
  const found = commandsIn(`\`\`\`sh\n${posix.join('\n')}\n\`\`\``).filter((line) =>
    NOT_EVERYWHERE.test(line),
  )
  t.same(found, posix, 'the check detects POSIX-only syntax')
})
