import { cpSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Test } from 'tap'
import { run } from '../../package/consumers/project.js'

const FLAGS = ['--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline']

/** Creates a project with the packages of extras/simulated-services, and gyre from a tarball. */
export async function installedProject(t: Test): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), 'gyre-simulated-'))
  t.teardown(() => rmSync(cwd, { recursive: true }))
  for (const file of ['package.json', 'package-lock.json', '.npmrc']) {
    cpSync(join('extras/simulated-services', file), join(cwd, file))
  }
  // `gyre init` packs the current build, whereas `npm pack` would replace it while other tests run.
  await run(process.execPath, ['dist/lib/cli/main.js', 'init', join(cwd, 'shop')])
  const tarball = readdirSync(join(cwd, 'shop')).find((name) => name.endsWith('.tgz'))
  await run('npm', ['install', ...FLAGS, `./shop/${tarball}`], { cwd })
  return cwd
}
