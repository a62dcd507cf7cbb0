// Installs the TypeScript hooks in the current thread. `module.register` runs them in a thread of
// their own, which doubles the CPU time for loading lib/ and sim/. Node.js 20 has no public
// alternative, so this module needs --expose-internals, which the runner passes only to Node.js 20.20.
import { createRequire } from 'node:module'
import { load, resolve } from '../typescript-hooks.mjs'

const require = createRequire(import.meta.url)
const loader = require('internal/modules/esm/loader').getOrInitializeCascadedLoader()
const [defaultResolve, defaultLoad] = [loader.resolve.bind(loader), loader.load.bind(loader)]

loader.resolve = (specifier, parentURL, attributes) => {
  return resolve(`${specifier}`, { parentURL }, () =>
    defaultResolve(specifier, parentURL, attributes),
  )
}
loader.load = async (url, context) => ({
  responseURL: url,
  ...(await load(url, context, defaultLoad)),
})
