import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

/**
 * Small packages that gyre always loads. They are bundled, because resolving and loading them
 * separately takes a quarter of gyre's import time. They remain in package.json because gyre's type
 * declarations refer to them.
 */
const INLINED_PACKAGES = ['protobufjs/minimal.js', 'dgram-as-promised']
/**
 * The package that decodes text files. It is bundled so that the bundles of gyre's users contain it too.
 * Its importer gets a plain `require`, for which esbuild evaluates the package on first use.
 */
const LAZY_PACKAGE = '@exodus/bytes/'
const LAZY_IMPORTER = /[\\/]text-decoding\.ts$/
/** Packages that the bundle replaces with a smaller stub, each with the stub's source. */
const PACKAGE_STUBS = {
  // protobufjs needs `long` only for 64-bit fields, which gyre's messages do not use, and loading it
  // compiles WebAssembly.
  long: 'module.exports = null',
  // This package only adds types to the EventEmitter of Node.js.
  'tiny-typed-emitter': `export { EventEmitter as TypedEmitter } from 'node:events'`,
}

/** An esbuild plugin that bundles or replaces the packages listed above. */
export const inlinePackages = {
  name: 'inline-packages',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /^[^.]/ }, ({ path }) => {
      if (path in PACKAGE_STUBS) return { path, namespace: 'replaced' }
      if (INLINED_PACKAGES.includes(path) || path.startsWith(LAZY_PACKAGE))
        return { path: fileURLToPath(import.meta.resolve(path)) }
      return undefined
    })
    onLoad({ filter: LAZY_IMPORTER }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace('createRequire(import.meta.url)', 'require'),
      loader: 'ts',
    }))
    onLoad({ filter: /./, namespace: 'replaced' }, ({ path }) => ({
      contents: PACKAGE_STUBS[path],
    }))
  },
}
