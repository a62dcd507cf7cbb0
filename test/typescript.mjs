// Lets Node.js run this repository's TypeScript files: `node --import=./test/typescript.mjs FILE.ts`.
import { register } from 'node:module'

register('./typescript-hooks.mjs', import.meta.url)
if (process.env.COVERAGE_FOLDER !== undefined) await import('./runner/record-coverage.js')

const { violations } = await import('../lib/base/invariant.ts')
process.on('exit', () => {
  for (const error of violations) console.error(error)
  if (violations.length > 0) process.exitCode = 1
})
