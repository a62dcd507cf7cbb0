// Embeds the status page and the heartbeat thread's script in the JavaScript, as strings. A service that is
// bundled has no gyre package beside it, so gyre cannot read these files at run time.
import { build, buildSync } from 'esbuild'
import { inlinePackages } from './inline-packages.js'

/** Bundles the status page of `gyre/observe` into one self-contained HTML file. */
export const bundlePage = () => {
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

/** Bundles the heartbeat thread into one CommonJS script that requires only Node.js modules. */
const bundleThread = async () => {
  const { outputFiles } = await build({
    entryPoints: ['lib/membership/heartbeat/thread.ts'],
    bundle: true,
    format: 'cjs',
    platform: 'node',
    target: 'node20.19',
    legalComments: 'none',
    minifyWhitespace: true,
    minifySyntax: true,
    plugins: [inlinePackages],
    write: false,
  })
  return outputFiles[0].text
}

const exportString = (name, text) => ({
  contents: `export const ${name} = ${JSON.stringify(text)}`,
})

/** An esbuild plugin that replaces two modules with the strings that they stand for. */
export const embedFiles = {
  name: 'embed-files',
  setup({ onLoad }) {
    onLoad({ filter: /observe[\\/]status-page\.ts$/ }, () =>
      exportString('STATUS_PAGE', bundlePage()),
    )
    onLoad({ filter: /heartbeat[\\/]thread-script\.ts$/ }, async () => {
      return exportString('THREAD_SCRIPT', await bundleThread())
    })
  },
}
