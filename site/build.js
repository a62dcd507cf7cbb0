// Makes the site out of the documents as they stand: `npm run site` writes site/dist, which any web server can serve.
// The reference comes from the comments of the public types; the playground runs the protocol's own code.
import { build as bundle } from 'esbuild'
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { builtinModules, createRequire } from 'node:module'
import { dirname, extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const site = dirname(fileURLToPath(import.meta.url))
const root = dirname(site)
const pages = join(site, 'pages')
const from = createRequire(import.meta.url)
const run = (name, path, ...args) => {
  execFileSync(
    process.execPath,
    [join(dirname(from.resolve(`${name}/package.json`)), path), ...args],
    {
      cwd: root,
      stdio: ['ignore', 'inherit', 'inherit'],
    },
  )
}

rmSync(pages, { recursive: true, force: true })
mkdirSync(join(pages, 'public'), { recursive: true })
const papers = readdirSync(root).filter((name) => name.endsWith('.md'))
for (const name of papers) cpSync(join(root, name), join(pages, name))
cpSync(join(root, 'docs'), join(pages, 'docs'), {
  recursive: true,
  filter: (path) => !path.endsWith('.ts'),
})
// Folders that documents link to, each as a page with its files.
const shown = ['chat', 'presence', 'prices', 'sidecar'].map((name) => `examples/${name}`)
for (const folder of ['deploy', 'examples', ...shown]) {
  const files = readdirSync(join(root, folder), { recursive: true }).filter((name) => {
    return /\.\w+$|Dockerfile$/.test(name) && !name.endsWith('.md')
  })
  const texts = files.toSorted().map((name) => {
    const text = readFileSync(join(root, folder, name), 'utf8')
    return `## ${name}\n\n\`\`\`\`${extname(name).slice(1)}\n${text}\n\`\`\`\``
  })
  mkdirSync(dirname(join(pages, folder)), { recursive: true })
  writeFileSync(join(pages, `${folder}.md`), `# ${folder}\n\n${texts.join('\n\n')}\n`)
}
// What documents link to, and that is no document.
for (const name of ['deploy', 'examples', 'proto', 'docs', 'LICENSE']) {
  const filter = (path) => !/\.md$|node_modules/.test(path)
  cpSync(join(root, name), join(pages, 'public', name), { recursive: true, filter })
}
// The first page begins as the README does, up to its picture and its first list. Here the playground follows.
const [firstScreen] = readFileSync(join(root, 'README.md'), 'utf8').split('\nTo try it,')
const first = readFileSync(join(site, 'index.md'), 'utf8')
writeFileSync(
  join(pages, 'index.md'),
  first.replace('<!-- README -->', () => firstScreen.trim()),
)
cpSync(join(site, 'playground.md'), join(pages, 'playground.md'))
cpSync(join(site, 'config.js'), join(pages, '.vitepress/config.js'))
cpSync(join(site, 'theme'), join(pages, '.vitepress/theme'), { recursive: true })

/** Modules of Node that the code of the playground names, but never calls in a browser. */
const withoutNode = {
  name: 'without-node',
  setup({ onResolve, onLoad }) {
    const filter = new RegExp(`^(node:.*|${builtinModules.join('|')})$`)
    onResolve({ filter }, ({ path }) => ({ path, namespace: 'absent', sideEffects: false }))
    onLoad({ filter: /.*/, namespace: 'absent' }, () => ({ contents: 'module.exports = {}' }))
  },
}
await bundle({
  entryPoints: [join(site, 'playground.ts')],
  outfile: join(pages, '.vitepress/theme/playground.js'),
  bundle: true,
  format: 'esm',
  minify: true,
  inject: [join(site, 'buffer.js')],
  plugins: [withoutNode],
})

const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
const entries = Object.entries(exports).flatMap(([, { types }]) => {
  return types === undefined ? [] : [types.replace('./dist/', '').replace('.d.ts', '.ts')]
})
const options = {
  entryPoints: entries.map((path) => join(root, path)),
  tsconfig: join(root, 'tsconfig.json'),
  plugin: ['typedoc-plugin-markdown'],
  out: join(pages, 'api'),
  readme: 'none',
  entryFileName: 'index',
  excludeInternal: true,
  excludePrivate: true,
  excludeProtected: true,
  disableSources: true,
  hideBreadcrumbs: true,
  hidePageHeader: true,
  skipErrorChecking: true,
  treatWarningsAsErrors: true,
  // Parts of public types that nobody names.
  intentionallyNotExported: [
    'NO_EVENTS',
    'Pressed',
    'OPTIONS',
    'ValueOf',
    'OptionRows',
    'RunningCheck',
    'Contender',
    'Span',
    'Argument',
    'Curve',
    'Faultable',
    'Befalls',
    'MeasuredWorld',
    'RelayParts',
    'RelayOptions',
  ],
}
writeFileSync(join(pages, 'typedoc.json'), JSON.stringify(options))
run('typedoc', 'bin/typedoc', '--options', join(pages, 'typedoc.json'))

run('vitepress', 'bin/vitepress.js', 'build', pages, '--outDir', join(site, 'dist'))
