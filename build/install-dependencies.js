// Installs the dependencies that an npm script needs, unless they are already installed.
//
//     node build/install-dependencies.js [SET...]
//
// The dependencies in package.json are always checked. Each SET names a folder in extras/ that lists
// further packages, which `npm test` does not need. Those packages are installed in their own folder
// and then linked into node_modules, so that tests, benchmarks and examples import them as usual.
//
// This script runs on a fresh clone, so it may import only Node.js modules.
import { spawnSync } from 'node:child_process'
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
} from 'node:fs'
import { dirname, join, resolve } from 'node:path'

const readJson = (path) => JSON.parse(readFileSync(path, 'utf8'))

/**
 * Returns the packages in a folder's lock file, keyed by path (for example, "node_modules/yaml").
 */
const lockedPackages = (folder) => readJson(join(folder, 'package-lock.json')).packages

/** Returns the paths of the packages that a folder's package.json lists. */
function directDependencies(folder) {
  const { dependencies, devDependencies } = readJson(join(folder, 'package.json'))
  return Object.keys({ ...dependencies, ...devDependencies }).map((name) => `node_modules/${name}`)
}

/** Whether every package in `paths` is installed under `folder` in its locked version. */
function isInstalled(folder, paths, locked) {
  // npm writes this file last, so it is missing after an interrupted installation.
  if (!existsSync(join(folder, 'node_modules/.package-lock.json'))) return false
  return paths.every((path) => {
    const manifest = join(folder, path, 'package.json')
    return existsSync(manifest) && readJson(manifest).version === locked[path]?.version
  })
}

function install(folder) {
  // Without --include=dev, NODE_ENV=production would omit the build and test tools.
  // --ignore-scripts is safe, because no dependency needs its install script, and the caller builds
  // gyre itself afterwards.
  const command = 'npm ci --include=dev --ignore-scripts --no-audit --no-fund'
  console.error(`Installing the dependencies in ${join(folder, 'package.json')}: ${command}`)
  // Windows needs a shell to run npm.cmd. Output goes to stderr, because stdout may be parsed as JSON.
  const { status } = spawnSync(command, { cwd: folder, shell: true, stdio: ['ignore', 2, 2] })
  if (status === 0) return
  console.error(`"npm ci" failed in "${resolve(folder)}"; fix the error above and try again`)
  process.exit(status ?? 1)
}

/** Makes `path` a link to the same path under `folder`. */
function link(folder, path) {
  const target = resolve(folder, path)
  // A correct link is left alone, because another process may be using it.
  if (existsSync(path) && realpathSync(path) === realpathSync(target)) return
  rmSync(path, { recursive: true, force: true })
  mkdirSync(dirname(path), { recursive: true })
  // On Windows, a junction needs no administrator rights. Other systems ignore the link type.
  symlinkSync(target, path, 'junction')
}

function installExtras(folder) {
  const locked = lockedPackages(folder)
  const direct = directDependencies(folder)
  const isLinked = direct.some((path) => {
    return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()
  })
  // There is nothing to do if the packages were installed directly into node_modules.
  if (!isLinked && isInstalled('.', direct, locked)) return
  const required = Object.keys(locked).filter((path) => path !== '' && !locked[path].optional)
  if (!isInstalled(folder, required, locked)) install(folder)
  // `npm ci` and `npm install` remove the links, so check the links every time this script runs.
  for (const path of direct) {
    link(folder, path)
    // Windows cannot link files without administrator rights. Only tests that need Linux run these commands.
    if (process.platform === 'win32') continue
    for (const name of Object.keys(locked[path].bin ?? {}))
      link(folder, `node_modules/.bin/${name}`)
  }
}

if (!isInstalled('.', directDependencies('.'), lockedPackages('.'))) install('.')
for (const name of process.argv.slice(2)) installExtras(join('extras', name))
