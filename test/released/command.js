// Replaces the command dispatcher of a release's sources, so that the release's tests run the
// current build's CLI.
import { spawnSync } from 'node:child_process'

export async function run(args, terminal) {
  const command = ['dist/lib/cli/main.js', ...args]
  const { status, stdout, stderr } = spawnSync(process.execPath, command, { encoding: 'utf8' })
  const linesOf = (text) => text.split('\n').slice(0, -1)
  for (const line of linesOf(stdout)) terminal.out(line)
  for (const line of linesOf(stderr)) terminal.err(line)
  return status
}
