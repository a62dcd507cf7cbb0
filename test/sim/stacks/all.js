// Installs extras/stacks in a temporary project, and checks the stacks in a network namespace that has
// no route to any other host. It needs Linux and root.
//
//     node test/sim/stacks/all.js [NAME...]
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const cwd = mkdtempSync(join(tmpdir(), 'gyre-stacks-'))
process.on('exit', () => rmSync(cwd, { recursive: true }))
cpSync('extras/stacks', cwd, { recursive: true })
execFileSync('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline'], {
  cwd,
})
const entries = join(cwd, 'entries')
cpSync(join(import.meta.dirname, 'entries'), entries, { recursive: true })
writeFileSync(join(entries, 'package.json'), '{"type":"module"}')
const command = [
  process.execPath,
  join(import.meta.dirname, 'installed.js'),
  ...process.argv.slice(2),
]
process.exitCode =
  spawnSync('unshare', ['--net', ...command], { cwd: entries, stdio: 'inherit' }).status ?? 1
