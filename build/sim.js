// Starts `npm run sim`. The simulations run from their sources, so that stack traces name those files.
// The benchmark runs on a bundle, because the invariants and the TypeScript loader would distort it.
import { spawnSync } from 'node:child_process'

const args = process.argv.slice(2)
if (args[0] === 'bench') {
  const { buildUnchecked, simCommandOf } = await import('./checked.js')
  const command = [...simCommandOf(await buildUnchecked()), ...args]
  process.exitCode = spawnSync(process.execPath, command, { stdio: 'inherit' }).status ?? 1
} else await import('../test/self-tests/command/main.ts')
