import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path'
import t from 'tap'
// @ts-expect-error -- plain JavaScript, since the linter's configuration reads it too
import * as untyped from '../rules.js'

// The structure of the repository: rules.js says what may be, this says whether it is so.

interface Layer {
  readonly name: string
  readonly path: string
  readonly says: string
  readonly imports: readonly string[]
  readonly packages: boolean
  readonly pure?: boolean
  readonly face?: boolean
}
const rules = untyped as {
  readonly DOORS: readonly string[]
  readonly LAYERS: readonly Layer[]
  readonly STREETS: Readonly<Record<string, readonly string[]>>
  readonly SIDE_DOORS: Readonly<Record<string, string>>
  readonly IMPORTED_BY: Readonly<Record<string, readonly string[]>>
  readonly IMPURE: readonly string[]
}
const { LAYERS, STREETS } = rules

function filesIn(dir: string, ending: string): string[] {
  const all = readdirSync(dir, { recursive: true }) as string[]
  return all.filter((file) => file.endsWith(ending)).map((file) => `${dir}/${file}`)
}

const lib = filesIn('lib', '.ts')
const sim = filesIn('sim', '.ts')
const sources = [...lib, ...sim]
const tests = filesIn('test', '.ts')
const read = (file: string): string => readFileSync(file, 'utf8')

/** What a file imports: paths from the root for its own files, names for packages. */
function importsOf(file: string): string[] {
  const found = read(file).matchAll(
    /^(?:import|export)\b[^'"]*?from '([^']+)'|import\('([^']+)'\)|^import '([^']+)'/gms,
  )
  return [...found].map(([, from, dynamic, alone]) => {
    const name = from ?? dynamic ?? alone
    // By the name of the package.
    if (name === 'gyre/sim') return 'sim/index.ts'
    return name.startsWith('.')
      ? normalize(join(dirname(file), name)).replace(/\.js$/, '.ts')
      : name
  })
}

const isOwn = (imported: string): boolean => /^(lib|sim)\//.test(imported)

function layerOf(file: string): Layer {
  const found = LAYERS.find(({ path }) => file === path || file.startsWith(`${path}/`))
  if (found === undefined) throw new Error(`rules.js has no layer for ${file}`)
  return found
}

t.test('each layer imports only what rules.js allows it', async (t) => {
  for (const file of sources) {
    const layer = layerOf(file)
    for (const imported of importsOf(file)) {
      const to = isOwn(imported) ? layerOf(imported).name : 'packages'
      const fine = isOwn(imported)
        ? to === layer.name || layer.imports.includes(to)
        : layer.packages
      t.ok(fine, `${file} imports ${imported}`)
    }
  }
})

t.test('adapters import what users can, and each other', async (t) => {
  const adapters = LAYERS.filter(({ path }) => path.startsWith('lib/adapters/'))
  const open = [...rules.DOORS, ...adapters.map(({ name }) => name)]
  const inner = adapters.flatMap(({ name, imports }) => {
    return imports.filter((one) => !open.includes(one)).map((one) => `${name}: ${one}`)
  })
  t.same(inner, [])
})

t.test('layers stand on those below them', async (t) => {
  const names = LAYERS.map(({ name }) => name)
  for (const [at, { name, imports }] of LAYERS.entries()) {
    for (const below of imports) t.ok(names.indexOf(below) < at, `${name} is above ${below}`)
  }
})

t.test('a layer is known by its face', async (t) => {
  for (const file of sources) {
    for (const imported of importsOf(file).filter(isOwn)) {
      const to = layerOf(imported)
      if (!to.face || to === layerOf(file)) continue
      const door = rules.SIDE_DOORS[imported]
      if (door === undefined) t.equal(imported, `${to.path}/index.ts`, `imported by ${file}`)
      else t.ok(file.startsWith(`${door}/`), `${imported} is for ${door}, not for ${file}`)
    }
  }
})

t.test('inside a layer, each folder imports only from those before it', async (t) => {
  for (const [root, order] of Object.entries(STREETS)) {
    const folders = readdirSync(root, { withFileTypes: true }).filter((one) => one.isDirectory())
    t.same(folders.map(({ name }) => name).toSorted(), order.toSorted(), `rules.js on ${root}`)
    const folderOf = (file: string): string => {
      const [first, ...rest] = file.slice(root.length + 1).split('/')
      return rest.length === 0 ? '' : first
    }
    const isInside = (file: string): boolean => file.startsWith(`${root}/`)
    const crossing = sources.filter(isInside).flatMap((file) => {
      const from = folderOf(file)
      const others = importsOf(file).filter((one) => isInside(one) && folderOf(one) !== from)
      return from === '' ? [] : others.map((imported) => ({ file, from, imported }))
    })
    for (const { file, from, imported } of crossing) {
      const to = folderOf(imported)
      t.ok(to !== '' && order.indexOf(to) < order.indexOf(from), `${file} imports ${imported}`)
    }
  }
})

/** The circles in a graph, each as the path that closes it. */
function circlesIn(graph: ReadonlyMap<string, Iterable<string>>): string[] {
  const circles: string[] = []
  const done = new Set<string>()
  const visit = (node: string, path: string[]): void => {
    if (path.includes(node)) {
      circles.push([...path.slice(path.indexOf(node)), node].join(' → '))
      return
    }
    if (done.has(node)) return
    for (const next of graph.get(node) ?? []) visit(next, [...path, node])
    done.add(node)
  }
  for (const node of graph.keys()) visit(node, [])
  return circles
}

t.test('neither files nor folders import in a circle', async (t) => {
  const all = [...sources, ...tests]
  t.same(circlesIn(new Map(all.map((file) => [file, importsOf(file)]))), [])
  const folders = new Map<string, Set<string>>()
  for (const file of all) {
    const from = dirname(file)
    const to = importsOf(file).filter((one) => existsSync(one))
    const known = folders.get(from) ?? new Set()
    folders.set(from, known)
    for (const imported of to) if (dirname(imported) !== from) known.add(dirname(imported))
  }
  t.same(circlesIn(folders), [])
  t.same(
    circlesIn(
      new Map([
        ['a', ['b']],
        ['b', ['a']],
      ]),
    ),
    ['a → b → a'],
    'and one is found',
  )
})

t.test('pure layers have no clock, randomness or console', async (t) => {
  const impure = new RegExp(`\\b(${rules.IMPURE.join('|')})\\b|Math\\.random`)
  const pure = LAYERS.filter((layer) => layer.pure)
  t.same(pure.length, 6)
  for (const { path } of pure) {
    const { compilerOptions } = JSON.parse(read(`${path}/tsconfig.json`))
    t.same([compilerOptions.types, compilerOptions.lib], [[], ['es2023']], path)
    for (const file of lib.filter((one) => one.startsWith(`${path}/`))) {
      const code = read(file).replaceAll(/\/\*[^]*?\*\/|\/\/.*/g, '')
      t.notMatch(code, impure, file)
    }
  }
})

t.test('each dependency, and generated code, is used where it belongs', async (t) => {
  const { dependencies } = JSON.parse(read('package.json'))
  t.same(Object.keys(dependencies).toSorted(), [
    '@opentelemetry/api',
    'dgram-as-promised',
    'prom-client',
    'protobufjs',
    'tiny-lru',
    'tiny-typed-emitter',
    'undici',
    // The script and style that reports have in them.
    'uplot',
    'yaml',
  ])
  for (const [name, users] of Object.entries(rules.IMPORTED_BY)) {
    const found = sources.filter((file) => importsOf(file).includes(name))
    t.same(found.toSorted(), users.toSorted(), name)
  }
  t.match(read('proto/gyre.js'), /from "protobufjs\/minimal.js"/)
})

t.test('every test runs: by itself, or in the process of its group', async (t) => {
  const { tap, scripts } = JSON.parse(read('package.json'))
  const words = Object.values<string>(scripts).flatMap((script) => script.split(' '))
  const long = words.filter((one) => /^test\/.*\.test\.ts$/.test(one))
  const alone = [...tap.include, ...long].map((glob: string) => {
    const source = glob.replaceAll('.', '\\.').replaceAll('*', '[^/]*')
    return new RegExp(
      `^${source.replace(/\{(.*)\}/, (_, names) => `(${names.replaceAll(',', '|')})`)}$`,
    )
  })
  const files = tests.filter((file) => file.endsWith('.test.ts'))
  const started = files.filter((file) => alone.some((glob) => glob.test(file)))
  const grouped = started.flatMap(importsOf).filter((file) => file.endsWith('.test.ts'))
  t.ok(started.length > 20 && grouped.length > 40)
  t.same([...new Set([...started, ...grouped])].toSorted(), files.toSorted())
})

t.test('every source file is reached by a test', async (t) => {
  const reached = new Set<string>()
  const visit = (file: string): void => {
    if (reached.has(file) || !existsSync(file)) return
    reached.add(file)
    for (const imported of importsOf(file)) visit(imported)
  }
  for (const file of tests) visit(file)
  // The entry point is run as a process of its own, workers as threads.
  const elsewhere = [
    'lib/cli/main.ts',
    'lib/heartbeat/thread.ts',
    'sim/command/wall-worker.ts',
    'sim/runs/sweep-worker.ts',
  ]
  t.same(
    sources.filter((file) => !reached.has(file) && !elsewhere.includes(file)),
    [],
  )
})
