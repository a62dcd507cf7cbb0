import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, normalize } from 'node:path'
import t from 'tap'
// @ts-expect-error -- plain JavaScript, since the linter's configuration reads it too
import * as untyped from '../rules.js'
import './base/children.js'

// What is written about the code, and what is packed with it.

const rules = untyped as {
  readonly LAYERS: readonly { readonly name: string; readonly says: string }[]
}
const read = (file: string): string => readFileSync(file, 'utf8')
const json = (file: string): any => JSON.parse(read(file))
const list = (dir: string): string[] => {
  const own = (readdirSync(dir, { recursive: true }) as string[]).filter((file) => {
    return !file.includes('node_modules')
  })
  return own.map((file) => `${dir}/${file}`)
}
const papers = [
  'README.md',
  'ARCHITECTURE.md',
  'CONTRIBUTING.md',
  'CHANGELOG.md',
  'RELEASING.md',
  'SECURITY.md',
  ...list('docs').filter((file) => file.endsWith('.md')),
]
const code = ['lib', 'sim', 'test', 'bench', 'examples']
  .flatMap(list)
  .filter((file) => /\.(ts|js)$/.test(file))

t.test('the table of ARCHITECTURE.md has the layers of rules.js', async (t) => {
  const rows = read('ARCHITECTURE.md').matchAll(/^\| `([^`]+)` +\| (.*?) +\|$/gm)
  t.same(
    [...rows].map(([, name, says]) => [name, says]),
    rules.LAYERS.map(({ name, says }) => [name, says]),
  )
})

t.test('every path that documents or comments name exists', async (t) => {
  const inText = /(?<![\w./-])((?:lib|sim|test|docs|bench|examples|proto)\/[\w./-]*[\w-])/g
  for (const file of papers) {
    const text = read(file)
    for (const [, , link] of text.matchAll(/\[([^\]]*)\]\(([^)#:]+)(?:#[^)]*)?\)/g)) {
      t.ok(existsSync(normalize(join(dirname(file), link))), `${file} links to ${link}`)
    }
    for (const [, path] of text.replaceAll(/\]\([^)]*\)/g, ']').matchAll(inText)) {
      t.ok(existsSync(path), `${file} names ${path}`)
    }
  }
  for (const file of code) {
    const comments = read(file).match(/\/\*\*[^]*?\*\/|\/\/.*/g) ?? []
    for (const [, path] of comments.join('\n').matchAll(inText)) {
      t.ok(existsSync(path), `a comment of ${file} names ${path}`)
    }
  }
})

t.test('every link to a heading finds it', async (t) => {
  const headings = new Map(
    papers.map((file) => {
      const found = [...read(file).matchAll(/^#+ (.+)$/gm)]
      const marks = /[^\p{L}\p{N} _-]/gu
      return [file, found.map(([, text]) => text.toLowerCase().replaceAll(marks, ''))]
    }),
  )
  for (const file of papers) {
    for (const [, path, heading] of read(file).matchAll(/\]\(([^)#:]*)#([^)]+)\)/g)) {
      const to = path === '' ? file : normalize(join(dirname(file), path))
      const known = headings.get(to)?.map((text) => text.replaceAll(' ', '-'))
      t.ok(known?.includes(heading), `${file} links to ${path}#${heading}`)
    }
  }
})

t.test('each stop of a walkthrough, and each decision, is declared where it says', async (t) => {
  for (const file of papers) {
    for (const [, path, name] of read(file).matchAll(/`([\w./-]+\.ts)`[,:]?\s+`(\w+)`/g)) {
      const keywords =
        'export|class|function|interface|const|type|private|readonly|static|async|get'
      const declared = new RegExp(
        `^ *((${keywords}) )*(${name})\\b *[(<:={]|^.*class ${name}\\b`,
        'm',
      )
      t.match(read(path), declared, `${file}: ${name} in ${path}`)
    }
  }
  const trips = read('docs/internals/code-tours.md').match(/^## \d/gm)
  t.equal(trips?.length, 6)
})

t.test('every error code is documented, thrown and tested', async (t) => {
  const source = read('lib/base/error.ts')
  const codes = [...source.matchAll(/^ {2}\| '([A-Z_]+)'/gm)].map(([, one]) => one)
  const thrown = code
    .filter((file) => file.startsWith('lib/') && file !== 'lib/base/error.ts')
    .map(read)
    .join('\n')
  const proofs = code.filter((file) => file.startsWith('test/')).map(read)
  const docs = read('docs/reference/errors.md')
  t.ok(codes.length > 8)
  for (const one of codes) {
    t.match(source, new RegExp(`\\| \`${one}\` \\|`), `${one} in the table`)
    t.match(docs, new RegExp(`\`${one}\``), `${one} in docs/reference/errors.md`)
    t.match(thrown, new RegExp(`'${one}'`), `${one} in the code`)
    t.ok(
      proofs.some((text) => text.includes(one)),
      `${one} in a test`,
    )
  }
})

t.test(
  'the CHANGELOG has a section a version, the newest first, each with notes for upgrades',
  async (t) => {
    const text = read('CHANGELOG.md')
    const versions = [...text.matchAll(/^## (.+)$/gm)].map(([, title]) => title)
    for (const title of versions) t.match(title, /^\d+\.\d+\.\d+(, the first release)?$/)
    t.equal(versions[0].split(',')[0], json('package.json').version, 'the version of package.json')
    const notes = text.match(/^### Upgrade notes$/gm) ?? []
    t.equal(notes.length, versions.length, 'upgrade notes of each version')
  },
)

t.test('the papers are there, and speak of the project alone', async (t) => {
  const files = ['LICENSE', '.ci/run', '.editorconfig', '.gitattributes', '.nvmrc']
  for (const file of [...papers, ...files]) t.ok(existsSync(file), file)
  for (const file of papers) t.notMatch(read(file), /\/work\/|registry\.npmjs/, file)
  t.ok(Number(read('.nvmrc')) >= 20, 'the Node that it is developed with')
})

t.test('the production tree is small, pure JavaScript, and runs no install script', async (t) => {
  const { packages } = json('package-lock.json') as {
    packages: Record<string, Record<string, unknown>>
  }
  const production = Object.entries(packages).filter(([path, { dev }]) => path !== '' && !dev)
  const names = production.map(([path]) => path.replace(/.*node_modules\//, '')).toSorted()
  t.same(names, [
    // With prom-client, which prints metrics.
    '@opentelemetry/api',
    'bintrees',
    'dgram-as-promised',
    'long',
    'prom-client',
    'protobufjs',
    'tdigest',
    'tiny-lru',
    'tiny-typed-emitter',
    'undici',
    'uplot',
    'yaml',
  ])
  for (const [path, entry] of production) {
    t.notOk(entry.hasInstallScript, path)
    const files = readdirSync(path, { recursive: true }) as string[]
    t.notOk(
      files.some((file) => /\.(node|gyp|wasm|so|dylib)$/.test(file)),
      path,
    )
    const { scripts = {} } = json(`${path}/package.json`)
    for (const hook of ['preinstall', 'install', 'postinstall']) t.notOk(scripts[hook], path)
  }
  for (const entry of Object.values(packages))
    t.notOk(entry.resolved, 'no registry in the lock file')
})

/** Most bytes of the installed package itself. */
const PACKAGE_BYTES_MAX = 4_000_000

t.test('the package ships dist, proto, papers and examples, and nothing else', async (t) => {
  const cache = mkdtempSync(join(tmpdir(), 'gyre-pack-'))
  t.teardown(() => rmSync(cache, { recursive: true }))
  const args = ['pack', '--dry-run', '--json', '--ignore-scripts', '--cache', cache]
  const [packed] = Object.values(
    JSON.parse(execFileSync('npm', args, { encoding: 'utf8' })),
  ) as readonly Packed[]
  const paths = packed.files.map((file) => file.path)
  const tops = new Set(paths.map((path) => path.split('/')[0]))
  t.same([...tops].toSorted(), [
    'ARCHITECTURE.md',
    'CHANGELOG.md',
    'CONTRIBUTING.md',
    'LICENSE',
    'README.md',
    'RELEASING.md',
    'SECURITY.md',
    'deploy',
    'dist',
    'docs',
    'examples',
    'package.json',
    'proto',
    'rules.js',
  ])
  const folders = paths.flatMap((path) => [path, dirname(path)])
  for (const file of paths.filter((path) => path.endsWith('.md'))) {
    for (const [, link] of read(file).matchAll(/\]\(([^)#:]+)(?:#[^)]*)?\)/g)) {
      const target = normalize(join(dirname(file), link)).replace(/\/$/, '')
      t.ok(folders.includes(target), `${file} links to ${target}, which is in the package`)
    }
  }
  t.ok(paths.includes('dist/lib/index.d.ts'))
  t.ok(paths.includes('dist/sim/index.js'))
  t.ok(paths.includes('proto/gyre.proto'))
  t.notOk(paths.some((path) => /^(dist|proto)\/.*(\.test\.|tsbuildinfo|tsconfig)/.test(path)))
  const largest = packed.files.toSorted((a, b) => b.size - a.size).slice(0, 10)
  const table = largest.map(({ path, size }) => `${size} ${path}`)
  t.ok(packed.unpackedSize <= PACKAGE_BYTES_MAX, `${packed.unpackedSize} bytes`, { table })
})

/** Part of what `npm pack --json` prints. */
interface Packed {
  readonly unpackedSize: number
  readonly files: readonly { readonly path: string; readonly size: number }[]
}
