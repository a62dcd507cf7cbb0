import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

const ENTRY_POINTS = ['.', './entities', './postgres', './redis', './sqlite']

/** The folder of the build in this checkout. */
export const CURRENT_BUILD = fileURLToPath(new URL('../..', import.meta.url))

/** The keys for members of any build. Releases differ in what they do without keys. */
export const SHARED_KEYS = Buffer.alloc(32, 'mixed builds').toString('base64')

/** Returns exports of the gyre build in `folder`: by default, those that entities need. */
export async function loadBuild(folder, entryPoints = ENTRY_POINTS) {
  const { exports, version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const load = (entry) => import(pathToFileURL(join(folder, exports[entry].default)).href)
  // An earlier release lacks some of the entry points.
  const entries = entryPoints.filter((entry) => entry in exports)
  const gyre = Object.assign({}, ...(await Promise.all(entries.map(load))))
  return /^0\.[1-8]\./.test(version) ? gyre : acceptLostWrites(gyre)
}

/** Most benchmarks run their servers without durability, which releases up to 0.8.0 accept without an option. */
function acceptLostWrites(gyre) {
  for (const name of ['postgresStore', 'redisStore'].filter((one) => one in gyre)) {
    const createStore = gyre[name]
    gyre[name] = (options) => createStore({ ...options, mayLoseWrites: true })
  }
  return gyre
}
