import type { Loader, PluginBuild } from 'esbuild'

export interface ModuleSource {
  readonly contents: string
  readonly loader: Loader
}

/** This filter also matches comments and nested declarations, which only costs a compilation. */
const DECLARATION = /\busing\s+[\p{ID_Continue}$]+\s*[:=]/u
/** The stack of resources that esbuild declares for a module's own scope. */
const TOP_LEVEL_STACK = /^var _stack\d* = \[\];$/m

/**
 * Rewrites a top-level `using` as `try` and `finally` before its module is bundled. In the wrapper of a
 * module, esbuild would either omit the disposal, or hide the module's variables from its functions.
 */
export async function lowerTopLevelUsing(
  esbuild: typeof import('esbuild'),
  file: string,
  source: ModuleSource,
): Promise<ModuleSource> {
  if (!DECLARATION.test(source.contents)) return source
  const setup = (build: PluginBuild): void => build.onLoad({ filter: /./ }, () => source)
  // Unlike a transform, a build applies the file's tsconfig.json.
  const building = esbuild.build({
    entryPoints: [file],
    outfile: `${file}.js`,
    write: false,
    platform: 'node',
    // Decorators must be compiled before their classes are renamed.
    target: `node${process.versions.node}`,
    logLevel: 'silent',
    keepNames: true,
    ignoreAnnotations: true,
    sourcemap: 'inline',
    supported: { using: false },
    plugins: [{ name: 'gyre', setup }],
  })
  // The build of the bundle reports any error.
  const contents = await building.then(({ outputFiles }) => outputFiles[0].text).catch(() => '')
  return TOP_LEVEL_STACK.test(contents) ? { ...source, contents } : source
}
