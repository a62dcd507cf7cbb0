import { Script } from 'node:vm'

/**
 * Blanks each `await` that makes a bundle invalid. esbuild wraps a module in a synchronous function if
 * its top-level `await` is in dead code, but keeps the keyword.
 */
export function removeDeadAwaits(bundle: string): string {
  try {
    void new Script(bundle, { filename: 'bundle' })
    return bundle
  } catch (error) {
    const invalid = Number.parseInt(String((error as Error).stack).slice('bundle:'.length)) - 1
    const repaired = bundle
      .split('\n')
      .map((line, index) => (index === invalid ? line.replaceAll(/\bawait /g, '      ') : line))
      .join('\n')
    return repaired === bundle ? bundle : removeDeadAwaits(repaired)
  }
}
