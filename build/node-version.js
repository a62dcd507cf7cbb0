// npm only warns about `engines`. On an older Node.js, a program would therefore start, store data, and fail at the
// first missing function, so the package refuses to load. The check is added here, because the only module that every
// entry point imports belongs to a pure layer.
import { readFileSync } from 'node:fs'

const { engines } = JSON.parse(readFileSync('package.json', 'utf8'))
const MIN_MAJOR = Number(engines.node.replace('>=', ''))

// A browser has no `process`. Bun and Deno report a version of Node.js that does not describe their features.
const CHECK = `{
  const { node, bun, deno } = globalThis.process?.versions ?? {}
  if (bun === undefined && deno === undefined && Number.parseInt(node) < ${MIN_MAJOR})
    throw new Error(\`gyre requires Node.js ${MIN_MAJOR} or later, but this is Node.js \${node}; upgrade Node.js, or keep gyre 0.9\`)
}`

/** An esbuild plugin that makes every entry point fail at import on an older Node.js. */
export const requireNodeVersion = {
  name: 'require-node-version',
  setup({ onLoad }) {
    onLoad({ filter: /[\\/]lib[\\/]base[\\/]error\.ts$/ }, ({ path }) => {
      return { contents: readFileSync(path, 'utf8') + CHECK, loader: 'ts' }
    })
  },
}
