// Creates the checked build, on which gyre's own sweeps run. Unlike the package, it contains those
// sweeps and keeps the invariants.
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundle, placeIn } from './bundle.js'
import { DATA_FOLDERS, sources } from './contents.js'

/** The entry point of `npm run sim`, and the modules that its workers and the benchmarks import. */
const SELF_TESTS = [
  'command/main.ts',
  'register.ts',
  'command/command-line.ts',
  'speed/speed.ts',
].map((file) => `test/self-tests/${file}`)

export const CHECKED_BUILD = '.tap/checked'

/** Returns the arguments with which Node.js runs `npm run sim` on one of these builds. */
export const simCommandOf = (folder) => [join(folder, 'dist/test/self-tests/command/main.js')]

/**
 * Resolves with the absolute path of a folder that can be used like a built checkout. The folder must
 * be inside the repository, where it finds the dependencies. A test can plant a fault with `edit`.
 */
export function buildChecked(folder = CHECKED_BUILD, edit = (code) => code) {
  return buildWithSelfTests(folder, true, edit)
}

/** Like `buildChecked`, but omits the invariants as the package does, for measurements of speed. */
export function buildUnchecked() {
  return buildWithSelfTests('.tap/unchecked', false, (code) => code)
}

async function buildWithSelfTests(folder, isChecked, edit) {
  function write(path, contents) {
    const file = join(folder, path)
    mkdirSync(dirname(file), { recursive: true })
    // Another check may be loading the same build, and must not see half a file.
    writeFileSync(`${file}.${process.pid}`, contents)
    renameSync(`${file}.${process.pid}`, file)
  }
  const { modules } = await bundle([...sources, ...SELF_TESTS], isChecked)
  for (const { path, text } of modules) write(path, edit(placeIn(path, text)))
  for (const data of DATA_FOLDERS) {
    for (const name of readdirSync(data))
      write(join('dist', data, name), readFileSync(join(data, name)))
  }
  write('package.json', readFileSync('package.json'))
  return resolve(folder)
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await buildChecked()
