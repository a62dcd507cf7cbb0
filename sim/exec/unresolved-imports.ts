import type { BuildFailure, BuildResult } from 'esbuild'

/**
 * The names in the imports that esbuild has failed to resolve. Testing each import in advance would
 * cost several times as much as the build, so the build is repeated and tests only these names.
 */
export class UnresolvedImports {
  private readonly names = new Set<string>()

  /** Matches these names, and every name that is not a path. */
  get filter(): RegExp {
    // esbuild evaluates the filter in Go, which lacks the `\u` escapes of `RegExp.escape`.
    const escaped = Array.from(this.names, (name) => name.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&'))
    return new RegExp(`^(${['[^./]', ...escaped].join('|')})`)
  }

  has(name: string): boolean {
    return this.names.has(name)
  }

  /** Runs a build that has a metafile, and repeats the build if it reveals unresolved imports. */
  async discover(build: () => Promise<BuildResult>): Promise<BuildResult> {
    const { size } = this.names
    const attempt = build()
    for (const name of await attempt.then(toleratedNames, rejectedNames)) this.names.add(name)
    return this.names.size === size ? attempt : this.discover(build)
  }
}

/** esbuild treats a missing module as external if the program catches the error. */
function toleratedNames({ metafile }: BuildResult): string[] {
  return Object.values({ ...metafile?.inputs })
    .flatMap(({ imports }) => imports)
    .filter(({ external, kind }) => external && kind !== 'import-statement')
    .map(({ path }) => path)
    .filter((path) => !path.includes('*'))
}

function rejectedNames({ errors = [] }: Partial<BuildFailure>): string[] {
  return errors.flatMap(({ text }) => /^Could not resolve "(.*)"/.exec(text)?.[1] ?? [])
}
