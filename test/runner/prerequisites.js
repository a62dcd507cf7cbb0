// Installs and builds what the selected test files need, beyond what `npm test` needs.
import { spawnSync } from 'node:child_process'
import { needsReleases, SUITES } from '../suites.js'

function run(args) {
  const options = { stdio: 'inherit' }
  const { status } = spawnSync(process.execPath, args, options)
  if (status !== 0) process.exit(status ?? 1)
}

/** Both scripts return immediately if their work has already been done. */
export function preparePrerequisites(suite, files) {
  const { extras } = SUITES[suite]
  if (files.length === 0) return
  if (extras !== undefined) run(['build/install-dependencies.js', ...extras])
  if (files.some(needsReleases)) run(['--import=./test/typescript.mjs', 'test/released/build.ts'])
}
