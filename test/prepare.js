// Performs setup once, so that each test process does not have to repeat it. The script builds
// tap's Test class for the plugins in package.json. It also strips the types from the TypeScript
// files and caches the results.
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { load } from './typescript-hooks.mjs'

const require = createRequire(import.meta.url)
const { tap } = JSON.parse(readFileSync('package.json', 'utf8'))
const built = readFileSync(require.resolve('@tapjs/test/test-built'), 'utf8')
const disabledPlugins = tap.plugin.map((plugin) => plugin.replace('!', ''))

if (disabledPlugins.some((plugin) => built.includes(plugin))) {
  // The build runs in the background while this process fills the cache.
  const build = spawn(process.execPath, ['node_modules/tap/dist/esm/run.mjs', 'build'], {
    stdio: 'inherit',
  })
  build.on('exit', (status) => (process.exitCode = status ?? 1))
}

for (const folder of ['lib', 'sim', 'test', 'docs']) {
  for (const path of readdirSync(folder, { recursive: true })) {
    if (/(?<!\.d)\.ts$/.test(path))
      await load(new URL(`../${folder}/${path}`, import.meta.url).href)
  }
}
