// Builds dist/ from lib/ and sim/. Type declarations are emitted per file, but the code is bundled
// into a few files. The bundle loads three times as fast as hundreds of separate files would.
//
// With --check, nothing is written. The script type-checks the whole repository instead, and checks
// that each pure layer compiles without the Node.js types.
import { spawnSync } from 'node:child_process'
import { build, buildSync } from 'esbuild'
import {
  chmodSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { LAYERS } from './rules.js'

// The `typescript` package must stay at version 6 for tap. The build uses the native TypeScript
// compiler instead, which is six times as fast and is installed under an alias.
const tsc = createRequire(import.meta.url).resolve('typescript-native/package.json')
/** Bundles the status page of `gyre/observe` into one self-contained HTML file. */
const bundlePage = () => {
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
const compile = (project) => {
  const { status } = spawnSync(process.execPath, [join(tsc, '../bin/tsc'), '-p', project], {
    stdio: 'inherit',
  })
  if (status !== 0) process.exit(status ?? 1)
}

const { exports, bin } = JSON.parse(readFileSync('package.json', 'utf8'))
/** The bundle's entry points are the package's exports, the `gyre` command and the worker threads. */
const entries = [
  ...Object.values(exports).flatMap((entry) => entry.default ?? []),
  bin.gyre,
  'dist/lib/heartbeat/thread.js',
  'dist/sim/command/wall-worker.js',
  'dist/sim/runs/sweep-worker.js',
].map((path) => path.replace(/^(\.\/)?dist\/(.*)\.js$/, '$2.ts'))

/** Replaces the backslashes of a Windows path with forward slashes, as URLs require. */
const toUrlPath = (path) => path.replaceAll('\\', '/')

/**
 * An esbuild plugin that keeps `import.meta.url` pointing at a module's own path in dist/, even if the module is
 * bundled into a shared chunk. Modules use that URL to find neighbouring files. The plugin inserts a `HOME(path)`
 * placeholder, which `bundle` replaces once the location of the chunk is known.
 */
const preserveModuleUrls = {
  name: 'preserve-module-urls',
  setup({ onLoad }) {
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const home = JSON.stringify(toUrlPath(relative('.', path)))
      const contents = readFileSync(path, 'utf8')
      return { contents: contents.replaceAll('import.meta.url', `HOME(${home})`), loader: 'ts' }
    })
  },
}

/**
 * Small packages that gyre always loads. They are bundled, because resolving and loading them
 * separately takes a quarter of gyre's import time. They remain in package.json because gyre's type
 * declarations refer to them.
 */
const INLINED_PACKAGES = ['protobufjs/minimal.js', 'dgram-as-promised']
/** Packages that the bundle replaces with a smaller stub, each with the stub's source. */
const PACKAGE_STUBS = {
  // protobufjs needs `long` only for 64-bit fields, which gyre's messages do not use, and loading it
  // compiles WebAssembly.
  long: 'module.exports = null',
  // This package only adds types to the EventEmitter of Node.js.
  'tiny-typed-emitter': `export { EventEmitter as TypedEmitter } from 'node:events'`,
}
const inlinePackages = {
  name: 'inline-packages',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /^[^.]/ }, ({ path }) => {
      if (path in PACKAGE_STUBS) return { path, namespace: 'replaced' }
      if (INLINED_PACKAGES.includes(path)) return { path: fileURLToPath(import.meta.resolve(path)) }
      return undefined
    })
    onLoad({ filter: /./, namespace: 'replaced' }, ({ path }) => ({
      contents: PACKAGE_STUBS[path],
    }))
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
    // Removing whitespace halves the code that Node.js must read. Names are kept and lines stay short, so
    // that stack traces remain readable.
    minifyWhitespace: true,
    lineLimit: 120,
    plugins: [preserveModuleUrls, inlinePackages],
    write: false,
  })
  for (const { path, text } of outputFiles) {
    // esbuild may wrap a long line inside the path string, using a backslash and a line break.
    const code = text.replaceAll(/HOME\(\s*"(.*?)"\s*\)/gs, (_, home) => {
      const target = toUrlPath(relative(dirname(path), join('dist', home.replaceAll('\\\n', ''))))
      return `new URL(${JSON.stringify(target)}, import.meta.url).href`
    })
    if (/\bHOME\(/.test(code))
      throw new Error(
        `could not replace a HOME() placeholder in "${path}", so import.meta.url would fail there`,
      )
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, code)
  }
}

/** Matches a static or inline import of a relative path, and captures the path without its extension. */
const RELATIVE_IMPORT = /(?:from |import[ (])['"](\.[^'"]*)\.js['"]/g

/**
 * Deletes the type declarations that no entry point imports, directly or indirectly. Users cannot reach them, and
 * they would make the package about a tenth larger. The small utilities in lib/base are kept, because a test
 * compiles the adapters against the declarations in dist/.
 */
const removeUnreachableDeclarations = () => {
  const reachable = new Set(
    Object.values(exports).flatMap(({ types }) => (types ? join(types) : [])),
  )
  // A loop over a set also visits the entries that are added during the loop.
  for (const file of reachable) {
    for (const [, path] of readFileSync(file, 'utf8').matchAll(RELATIVE_IMPORT)) {
      reachable.add(join(dirname(file), `${path}.d.ts`))
    }
  }
  for (const name of readdirSync('dist', { recursive: true })) {
    const file = join('dist', toUrlPath(name))
    const isKept = reachable.has(file) || dirname(file) === join('dist/lib/base')
    if (file.endsWith('.d.ts') && !isKept) rmSync(file)
  }
}

if (process.argv.includes('--check')) {
  compile('tsconfig.json')
  compile('page')
  compile('site')
  for (const { path, pure } of LAYERS) if (pure) compile(`${path}/tsconfig.json`)
} else {
  rmSync('dist', { recursive: true, force: true })
  compile('tsconfig.build.json')
  removeUnreachableDeclarations()
  await bundle()
  for (const files of ['sim/scenarios/files', 'sim/report/page']) {
    // The filter is a workaround. Without one, Node.js uses a native copy routine that fails on
    // Windows for non-ASCII paths such as C:\Users\é.
    cpSync(files, `dist/${files}`, { recursive: true, filter: () => true })
  }
  chmodSync('dist/lib/cli/main.js', 0o755)
  writeFileSync('dist/lib/adapters/observe/page.html', bundlePage())
  // This marker file tells `gyre init` that this version can be installed from the npm registry.
  const { npm_command, npm_config_dry_run } = process.env
  if (npm_command === 'publish' && !npm_config_dry_run) writeFileSync('dist/published', '')
}
