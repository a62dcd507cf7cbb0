import { execFileSync, spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { buildSync } from 'esbuild'
import t from 'tap'
import { EMPTY_PLAN } from '../../sim/plans/plan.js'
import { encodeToken } from '../../sim/runs/token.js'
import { entryOf } from '../sim/exec/programs.js'

const require = createRequire(import.meta.url)
const { exports, dependencies } = JSON.parse(readFileSync('package.json', 'utf8'))
const ENTRY_POINTS = Object.keys(exports)
  .filter((subpath) => exports[subpath].default)
  .map((subpath) => `gyre${subpath.slice(1)}`)
const LIBRARY = ENTRY_POINTS.filter((name) => name !== 'gyre/sim')
const commonJsOf = (name) => name.replace('gyre', 'gyre/commonjs')
const options = { encoding: 'utf8', env: { ...process.env, NODE_OPTIONS: '' } }
const node = (...args) => execFileSync(process.execPath, args, options)

/** Runs in a new process, and prints the globals that each module changes. */
async function printChanges(names, load) {
  // Reading these globals would make Node.js install its own pool, which hides a replacement.
  const lazy = /^(FormData|Headers|Request|Response|WebSocket|\w+Event|EventSource)$/
  const isOfNode = (key) =>
    /undici/.test(String(key)) &&
    !Object.keys(require.cache).some((one) => /undici.lib.global/.test(one))
  const globals = () => Reflect.ownKeys(globalThis).filter((key) => !lazy.test(String(key)))
  for (const name of names) {
    const before = new Map(globals().map((key) => [key, globalThis[key]]))
    await load(name)
    for (const key of new Set([...before.keys(), ...globals()])) {
      if (!Object.is(before.get(key), globalThis[key]) && !isOfNode(key)) console.log(name, key)
    }
  }
}

const changesOf = (names, load) =>
  node(
    '--no-warnings',
    '--input-type=module',
    '--eval',
    `const require = process.getBuiltinModule('module').createRequire(process.cwd() + '/')
    // With --eval, each built-in module is also a lazy global.
    for (const name of require('module').builtinModules) if (!/^(process|console|crypto)$/.test(name)) delete globalThis[name]
    await (${printChanges})(${JSON.stringify(names)}, ${load})`,
  )

t.test('no entry point of the library changes a global', async (t) => {
  t.equal(changesOf(LIBRARY, '(name) => import(name)'), '', 'ES modules')
  t.equal(changesOf(LIBRARY.map(commonJsOf), 'require'), '', 'CommonJS')
  t.match(changesOf(['undici'], 'require'), /globalDispatcher/, "undici's main file is detected")
})

t.test('no entry point of the library creates a collator, which takes 15 ms', async (t) => {
  const script = `Intl.Collator = class { constructor() { console.log(new Error().stack) } }
    for (const name of ${JSON.stringify(LIBRARY)}) await import(name)`
  t.equal(node('--no-warnings', '--input-type=module', '--eval', script), '')
})

t.test('undici is not pinned, so that users receive its security updates', async (t) => {
  t.match(dependencies.undici, /^\^/)
})

t.test('a bundle omits the global pool of undici, and prints GyreError', async (t) => {
  const outfile = resolve(t.testdir(), 'bundle.mjs')
  const contents = `export * from 'gyre/http'
    import { GyreError } from 'gyre'
    throw new GyreError('BAD_OPTION', 'a mistake')`
  const stdin = { contents, resolveDir: '.' }
  buildSync({ stdin, outfile, bundle: true, format: 'esm', platform: 'node' })
  t.notOk(readFileSync(outfile, 'utf8').includes('undici.globalDispatcher'))
  t.match(spawnSync(process.execPath, [outfile], options).stderr, /^GyreError: a mistake$/m)
})

t.test('neither a run nor a sweep loads the global pool of undici', async (t) => {
  const file = entryOf(t, {
    'a.sim.mjs': `import assert from 'node:assert/strict'
      import { createRequire } from 'node:module'
      const { cache } = createRequire(import.meta.url)
      export default {
        options: { nodes: 1, program: (node) => node.exec(import.meta.resolve('./service.cjs')) },
        async main(world) {
          await world.sleep(1_000)
          assert.deepEqual([...world.node(0).output], ['200'])
          assert.deepEqual(Object.keys(cache).filter((one) => /undici.lib.global/.test(one)), [])
        },
      }`,
    'service.cjs': `require('http').createServer((_, response) => response.end()).listen(80)
      fetch('http://localhost').then(({ status }) => console.log(status))`,
  })
  for (const args of [
    ['run', file],
    ['sweep', file, '--seeds=1..1'],
  ]) {
    const { status, stdout } = spawnSync(
      process.execPath,
      ['dist/lib/cli/main.js', 'sim', ...args],
      options,
    )
    t.equal(status, 0, args[0], { stdout })
  }
})

t.test("the package contains none of gyre's own simulations, bugs or experiments", async (t) => {
  const maps = (readdirSync('dist', { recursive: true }) as string[]).filter((file) =>
    file.endsWith('.map'),
  )
  const sources: string[] = maps.flatMap(
    (file) => JSON.parse(readFileSync(`dist/${file}`, 'utf8')).sources,
  )
  t.ok(sources.some((file) => file.endsWith('sim/scenarios/shipped.ts')))
  t.same(
    sources.filter((file) => file.includes('self-tests/')),
    [],
  )
})

t.test('the package explains why it cannot replay a run with an injected bug', async (t) => {
  const token = encodeToken({
    plan: { ...EMPTY_PLAN, plant: 'no-refute' },
    seed: 1,
    check: 'S5',
    hash: '',
    expect: {},
  })
  const replayed = spawnSync(
    process.execPath,
    ['dist/lib/cli/main.js', 'sim', 'replay', token],
    options,
  )
  t.match(replayed, { status: 64, stderr: /"no-refute".*use 'npm run sim' in a clone/ })
})

t.test('the build renames no exported class', async (t) => {
  for (const name of [...ENTRY_POINTS, ...ENTRY_POINTS.map(commonJsOf)]) {
    const classes = Object.values(require(name)).filter(
      (one) => typeof one === 'function' && /^class\b/.test(one),
    )
    t.same(
      classes.map((one) => one.name).filter((one) => !/^[A-Z].*\D$/.test(one)),
      [],
      name,
    )
  }
})

t.test('only `gyre/cron` loads the parser of cron expressions', async (t) => {
  const loadsParser = (names) => {
    const script = `for (const name of ${JSON.stringify(names.map(commonJsOf))}) require(name)
      console.log(Object.keys(require.cache).some((file) => file.includes('croner')))`
    return node('--no-warnings', '--input-type=commonjs', '--eval', script).trim()
  }
  t.equal(loadsParser(LIBRARY.filter((name) => name !== 'gyre/cron')), 'false')
  t.equal(loadsParser(['gyre/cron']), 'true')
})
