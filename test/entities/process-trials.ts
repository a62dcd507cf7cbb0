import { execFile } from 'node:child_process'
import '../support/children.js'

export const NO_VIOLATIONS = { lost: 0, duplicated: 0, failed: 0, inconsistent: 0 }

/** Runs parts of the entities benchmark, and returns its exit code and results. */
export function runParts(
  ...settings: string[]
): Promise<[code: unknown, results: any, log: string]> {
  const args = ['--import=./test/typescript.mjs', 'bench/main.js', 'entities', '--json']
  // Bursts keep calls in flight during each kill, so a light load suffices between the kills.
  args.push(...[...settings, 'callers=1'].flatMap((setting) => ['--set', setting]))
  return new Promise((resolve) => {
    execFile(process.execPath, args, (error, stdout, stderr) => {
      resolve([error?.code ?? 0, JSON.parse(stdout || '{}').entities, stderr])
    })
  })
}
