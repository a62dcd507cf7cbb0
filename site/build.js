// Builds the documentation site into site/dist, which any static web server can serve. Run it with
// `npm run site`. The API reference is generated from the doc comments of the public types, and the
// playground bundles gyre's real protocol code.
//
// Rendering every page takes minutes. For a quick preview, name the pages to render, as in
// `node site/build.js index.md docs/tutorial.md`.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundlePlayground } from './playground-bundle.js'

const site = dirname(fileURLToPath(import.meta.url))
const root = dirname(site)
const pages = join(site, 'pages')
const require = createRequire(import.meta.url)
const runTool = (name, path, ...args) => {
  execFileSync(
    process.execPath,
    [join(dirname(require.resolve(`${name}/package.json`)), path), ...args],
    {
      cwd: root,
      stdio: ['ignore', 'inherit', 'inherit'],
    },
  )
}

rmSync(pages, { recursive: true, force: true })
mkdirSync(join(pages, 'public'), { recursive: true })
const rootDocuments = readdirSync(root).filter((name) => name.endsWith('.md'))
for (const name of rootDocuments) cpSync(join(root, name), join(pages, name))
cpSync(join(root, 'docs'), join(pages, 'docs'), {
  recursive: true,
  filter: (path) => !path.endsWith('.ts'),
})
// Add the pages from other folders that the documents link to, such as the templates' READMEs.
for (const name of readdirSync(pages, { recursive: true }).filter((one) => one.endsWith('.md'))) {
  const links = readFileSync(join(pages, name), 'utf8').matchAll(/\]\(([\w./-]+\.md)[#)]/g)
  for (const [, link] of links) {
    const target = join(dirname(name), link)
    cpSync(join(root, target), join(pages, target), { force: false })
  }
}
// The documents link to these folders, so generate a page for each folder that shows its files.
const linkedExamples = ['chat', 'presence', 'prices', 'sidecar'].map((name) => `examples/${name}`)
for (const folder of ['deploy', 'examples', ...linkedExamples]) {
  const files = readdirSync(join(root, folder), { recursive: true }).filter((name) => {
    return /\.\w+$|Dockerfile$/.test(name) && !name.endsWith('.md')
  })
  const sections = files.toSorted().map((name) => {
    const text = readFileSync(join(root, folder, name), 'utf8')
    return `## ${name}\n\n\`\`\`\`${extname(name).slice(1)}\n${text}\n\`\`\`\``
  })
  mkdirSync(dirname(join(pages, folder)), { recursive: true })
  writeFileSync(join(pages, `${folder}.md`), `# ${folder}\n\n${sections.join('\n\n')}\n`)
}
// Copy the files other than Markdown pages that the documents link to, so that they are served
// unchanged.
for (const name of ['deploy', 'examples', 'proto', 'docs', 'LICENSE']) {
  const filter = (path) => !/\.md$|node_modules/.test(path)
  cpSync(join(root, name), join(pages, 'public', name), { recursive: true, filter })
}
// The home page starts with the README's introduction, followed by the playground.
const [introduction] = readFileSync(join(root, 'README.md'), 'utf8').split('\nTo try it,')
const homePage = readFileSync(join(site, 'index.md'), 'utf8')
writeFileSync(
  join(pages, 'index.md'),
  homePage.replace('<!-- README -->', () => introduction.trim()),
)
cpSync(join(site, 'playground.md'), join(pages, 'playground.md'))
cpSync(join(site, 'config.js'), join(pages, '.vitepress/config.js'))
cpSync(join(site, 'theme'), join(pages, '.vitepress/theme'), { recursive: true })

const outfile = join(pages, '.vitepress/theme/playground.js')
await bundlePlayground({ outfile, format: 'esm', minify: true })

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
  // These internal types appear in public signatures, but users never need to import them.
  intentionallyNotExported: [
    'Budget',
    'Contender',
    'EngineOptions',
    'EngineProfile',
    'Entry',
    'EnvOf',
    'FaultOptions',
    'GroundTruth',
    'JobRetry',
    'MethodName',
    'Migrated',
    'NameIfJson',
    'Network',
    'NetworkFault',
    'NodeSet',
    'NodeTraits',
    'NOTES',
    'NotInferred',
    'Observer',
    'OPERATION',
    'ProcessFault',
    'PROFILE_NAMES',
    'ProgramFault',
    'RingPlan',
    'Standing',
    'State',
    'STATE_NAMES',
    'Swarm',
    'SwimNode',
    'TaskStub',
    'Trace',
    'ValueOf',
    'Verdict',
  ],
  // A comment that the Socket.IO adapter inherits from Node.js has this link.
  externalSymbolLinkMappings: { '@types/node': { 'EventEmitter.defaultMaxListeners': '#' } },
}
writeFileSync(join(pages, 'typedoc.json'), JSON.stringify(options))
runTool('typedoc', 'bin/typedoc', '--options', join(pages, 'typedoc.json'))

const selected = process.argv.slice(2).map((name) => join(pages, name))
if (selected.length > 0) {
  for (const name of readdirSync(pages, { recursive: true })) {
    if (name.endsWith('.md') && !selected.includes(join(pages, name))) rmSync(join(pages, name))
  }
  process.env.SITE_IS_PARTIAL = '1'
}
runTool('vitepress', 'bin/vitepress.js', 'build', pages, '--outDir', join(site, 'dist'))
