// Converts the bundle to CommonJS for Jest, whose module loader cannot `require` an ES module. Node.js itself can,
// so no other program needs this copy, and `require('gyre')` does not load it.
import { transform } from 'esbuild'
import { placeIn, relativeUrl } from './bundle.js'

const FOLDER = 'dist/commonjs'
const SYNTAX = {
  target: 'node20.19',
  supported: { 'dynamic-import': false, 'template-literal': false },
}
const inCopy = (path) => path.replace(/^(\.\/)?dist/, FOLDER)

/** Matches a chunk whose only export is a string, and captures the name and the literal. */
const EXPORTED_STRING = /^var (\w+) = (['"].*['"]);\nexport \{ \1 \};$/m

/**
 * Returns a module that reads the string from the ES module at `path`, so that the package contains each embedded file
 * only once. The module does not `require` the file system, because a test may have mocked it.
 */
const stringReader = (path) => `const load = process.getBuiltinModule
const file = load('node:path').join(__dirname, ${JSON.stringify(relativeUrl(inCopy(path), path))})
const [, name, literal] = ${EXPORTED_STRING}.exec(load('node:fs').readFileSync(file, 'utf8'))
exports[name] = load('node:vm').runInNewContext(literal)
`

/**
 * Shortens the names of local variables and of imported modules, which are a seventh of the copy. The names of
 * classes, methods and top-level functions stay, because stack traces show them.
 */
async function shortenNames(code) {
  const modules = Array.from(code.matchAll(/^var (import_\w+) = /gm), ([, name]) => name)
  const short = code.replaceAll(/\bimport_\w+/g, (name) =>
    modules.includes(name) ? `$m${modules.indexOf(name)}` : name,
  )
  // A class that refers to itself has an inner name, which is local and would replace the class's name.
  const names = Array.from(code.matchAll(/^var (\w+) = class _\1\b/gm), ([, name]) => {
    return `Object.defineProperty(${name}, "name", { value: "_${name}" });\n`
  })
  return (await transform(short + names.join(''), { ...SYNTAX, minifyIdentifiers: true })).code
}

async function convert({ path, text }) {
  if (EXPORTED_STRING.test(text)) return [inCopy(path), stringReader(path)]
  const { code } = await transform(placeIn(inCopy(path), text), {
    format: 'cjs',
    ...SYNTAX,
    define: { 'import.meta.url': '__moduleUrl' },
    banner: `"use strict";const __moduleUrl=require("node:url").pathToFileURL(__filename).href;`,
  })
  // Full indentation is a tenth of the copy, and a stack trace shows only one line. Without template
  // literals, no string spans two lines. Only bundlers read the annotations.
  return [
    inCopy(path),
    (await shortenNames(code)).replaceAll(/^ +/gm, ' ').replaceAll('/* @__PURE__ */ ', ''),
  ]
}

/**
 * Resolves with the files of the CommonJS copy, as pairs of path and content. `entries` pairs each subpath of the
 * package with its file, and `files` is the bundle. The `gyre` command is left out.
 */
export async function commonJsCopy(entries, files) {
  const byPath = new Map(files.map((file) => [file.path, file]))
  const needed = new Set(entries.map(([, path]) => byPath.get(path.slice(2))))
  // A loop over a set also visits the entries that are added during the loop.
  for (const { imports } of needed) for (const path of imports) needed.add(byPath.get(path))
  const forwarders = entries.map(([subpath, path]) => [
    `${FOLDER}/${subpath === '.' ? 'index' : subpath.slice(2)}.js`,
    `module.exports = require(${JSON.stringify(path.replace('/dist', ''))})\n`,
  ])
  const manifest = [`${FOLDER}/package.json`, '{ "type": "commonjs" }\n']
  return [manifest, ...forwarders, ...(await Promise.all([...needed].map(convert)))]
}
