// Makes dist/ of lib and sim: the types, file by file, and the code in a few files, which load three times as fast as
// the 300 that it is written in. With --check, as `npm run lint` calls it, it writes nothing: it checks the types of
// everything, and that each pure layer compiles without Node's.
import { spawnSync } from 'node:child_process'
import { build, buildSync } from 'esbuild'
import { chmodSync, cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { LAYERS } from './rules.js'

// tap needs TypeScript 6, whose compiler takes six times as long.
const tsc = createRequire(import.meta.url).resolve('typescript-native/package.json')
/** The page of `gyre/observe` as one file: nothing of it comes from another host. */
const page = () => {
  const options = {
    bundle: true,
    minify: true,
    write: false,
    jsx: 'automatic',
    jsxImportSource: 'preact',
  }
  const entryPoints = ['page/page.tsx', 'page/page.css']
  const { outputFiles } = buildSync({ ...options, entryPoints, outdir: 'page' })
  const [script, style] = outputFiles.map(({ text }) =>
    text.trim().replaceAll('</script', '<\\/script'),
  )
  const head = `<meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>gyre</title>`
  return `<!doctype html><html lang="en"><head>${head}<style>${style}</style></head><body><script>${script}</script></body></html>\n`
}
const run = (project) => {
  const { status } = spawnSync(process.execPath, [join(tsc, '../bin/tsc'), '-p', project], {
    stdio: 'inherit',
  })
  if (status !== 0) process.exit(status ?? 1)
}

const { exports, bin } = JSON.parse(readFileSync('package.json', 'utf8'))
/** What users import, what they run, and what threads begin with. */
const entries = [
  ...Object.values(exports).flatMap((entry) => entry.default ?? []),
  bin.gyre,
  'dist/lib/heartbeat/thread.js',
  'dist/sim/command/wall-worker.js',
  'dist/sim/runs/sweep-worker.js',
].map((path) => path.replace(/^(\.\/)?dist\/(.*)\.js$/, '$2.ts'))

/** A path as in URLs: that of Windows has backslashes. */
const slashed = (path) => path.replaceAll('\\', '/')

/** Code finds the files beside it by `import.meta.url`, also when it stands in another file than it was written in. */
const beside = {
  name: 'beside',
  setup({ onLoad }) {
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const home = JSON.stringify(slashed(relative('.', path)))
      const contents = readFileSync(path, 'utf8')
      return { contents: contents.replaceAll('import.meta.url', `HOME(${home})`), loader: 'ts' }
    })
  },
}

/**
 * Small packages that each program needs, taken into our own files: to find and load theirs takes a process a quarter of
 * the time until gyre is there. They stay dependencies, for their types.
 */
const TAKEN_IN = ['protobufjs/minimal.js', 'dgram-as-promised']
/** Modules that are replaced by less. */
const REPLACED = {
  // protobufjs needs it for 64-bit fields, which our messages do not have. It compiles WebAssembly as it loads.
  long: 'module.exports = null',
  // It adds only types to Node's.
  'tiny-typed-emitter': `export { EventEmitter as TypedEmitter } from 'node:events'`,
}
const packages = {
  name: 'packages',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /^[^.]/ }, ({ path }) => {
      if (path in REPLACED) return { path, namespace: 'replaced' }
      if (TAKEN_IN.includes(path)) return { path: fileURLToPath(import.meta.resolve(path)) }
      return undefined
    })
    onLoad({ filter: /./, namespace: 'replaced' }, ({ path }) => ({ contents: REPLACED[path] }))
  },
}

const bundle = async () => {
  const { outputFiles } = await build({
    entryPoints: entries,
    outbase: '.',
    outdir: 'dist',
    chunkNames: 'chunks/[name]-[hash]',
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node20.19',
    packages: 'external',
    legalComments: 'none',
    // Node reads half as much. Names stay, and lines are short, so that the stacks of errors can be followed.
    minifyWhitespace: true,
    lineLimit: 120,
    plugins: [beside, packages],
    write: false,
  })
  for (const { path, text } of outputFiles) {
    // A long line may be broken inside of the name, behind a backslash.
    const code = text.replaceAll(/HOME\(\s*"(.*?)"\s*\)/gs, (_, home) => {
      const way = slashed(relative(dirname(path), join('dist', home.replaceAll('\\\n', ''))))
      return `new URL(${JSON.stringify(way)}, import.meta.url).href`
    })
    if (/\bHOME\(/.test(code)) throw new Error(`${path}: a file beside the code would not be found`)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, code)
  }
}

if (process.argv.includes('--check')) {
  run('tsconfig.json')
  run('page')
  run('site')
  for (const { path, pure } of LAYERS) if (pure) run(`${path}/tsconfig.json`)
} else {
  rmSync('dist', { recursive: true, force: true })
  run('tsconfig.build.json')
  await bundle()
  for (const files of ['sim/scenarios/files', 'sim/report/page']) {
    // Without a filter Node has C++ copy them, which fails on Windows in folders such as C:\Users\é.
    cpSync(files, `dist/${files}`, { recursive: true, filter: () => true })
  }
  chmodSync('dist/lib/cli/main.js', 0o755)
  writeFileSync('dist/lib/adapters/observe/page.html', page())
  // By this file `gyre init` knows that a registry has this version.
  const { npm_command, npm_config_dry_run } = process.env
  if (npm_command === 'publish' && !npm_config_dry_run) writeFileSync('dist/published', '')
}
