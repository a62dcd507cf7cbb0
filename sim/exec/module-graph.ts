import type { Metafile } from 'esbuild'

/**
 * How a bundled module can be evaluated on demand. A module is `async` if it or one of its imports
 * has a top-level `await`. It is `cyclic` if it also depends on a cycle of such modules, which would
 * wait for each other forever if esbuild evaluated them on demand.
 */
export type Evaluation = 'sync' | 'async' | 'cyclic'

/** The `import` statements between the modules of a bundle. */
export class ModuleGraph {
  private readonly imports = new Map<string, string[]>()

  constructor({ inputs }: Metafile) {
    for (const [key, { imports }] of Object.entries(inputs)) {
      const statements = imports.filter((one) => one.kind === 'import-statement' && !one.external)
      this.imports.set(
        key,
        statements.map(({ path }) => path),
      )
    }
  }

  /** Returns a module and all the modules that are evaluated with it. */
  closureOf(root: string): string[] {
    const reached = new Set([root])
    for (const key of reached) for (const one of this.imports.get(key) ?? []) reached.add(one)
    return [...reached]
  }

  evaluations(hasAwait: (key: string) => boolean): Map<string, Evaluation> {
    const found = new Map<string, Evaluation>()
    for (const key of this.imports.keys()) found.set(key, hasAwait(key) ? 'cyclic' : 'sync')
    const spread = (from: Evaluation, to: Evaluation, importsCyclic: boolean): void => {
      for (let hasChanged = true; hasChanged;) {
        hasChanged = false
        for (const [key, imports] of this.imports) {
          if (found.get(key) !== from) continue
          if (imports.some((one) => found.get(one) === 'cyclic') !== importsCyclic) continue
          found.set(key, to)
          hasChanged = true
        }
      }
    }
    // Every module that waits is presumed cyclic, until none of its imports is.
    spread('sync', 'cyclic', true)
    spread('cyclic', 'async', false)
    return found
  }
}
