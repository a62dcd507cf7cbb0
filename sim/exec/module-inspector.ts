import { dirname, resolve } from 'node:path'
import type { BuildFailure, BuildOptions, ImportKind, PluginBuild } from 'esbuild'
import { loadEsbuild } from './load-esbuild.js'
import { isInPackage, memoized } from './source-files.js'

/** With these options, esbuild resolves packages as Node.js does. */
export const NODE_OPTIONS: BuildOptions & { write: false } = {
  write: false,
  format: 'esm',
  platform: 'node',
  conditions: ['module-sync'],
  mainFields: ['main'],
  logLevel: 'silent',
}

/** Whether the `paths` of a tsconfig.json must not hide what Node.js would find for this import. */
export function prefersNode(name: string, importer: string): boolean {
  return !/^[./]/.test(name) && !/\.([cm]?ts|[jt]sx)$/.test(importer) && !isInPackage(importer)
}

/** Uses the esbuild of an entry file to examine single modules and imports. */
export class ModuleInspector {
  private readonly entry: string
  private readonly resolved = new Map<string, string>()

  constructor(entry: string) {
    this.entry = entry
  }

  get esbuild(): typeof import('esbuild') {
    return loadEsbuild(this.entry)
  }

  /** Returns the file that an import refers to, or an empty string if there is none. */
  async resolve(name: string, importer: string, kind: ImportKind): Promise<string> {
    const resolveDir = dirname(importer)
    const attempts = prefersNode(name, importer) ? [{ tsconfigRaw: {} }, {}] : [{}]
    const key = [name, resolveDir, kind, attempts.length].join('\n')
    let path = this.resolved.get(key) ?? ''
    const setup = (build: PluginBuild): void =>
      build.onStart(async () => void ({ path } = await build.resolve(name, { kind, resolveDir })))
    const plugins = [{ name: 'gyre', setup }]
    for (const options of attempts) {
      if (path === '')
        await this.esbuild.build({ ...NODE_OPTIONS, ...options, bundle: true, plugins })
    }
    this.resolved.set(key, path)
    return path
  }

  /** Returns the files that have a top-level `await`, which fail to compile without that feature. */
  async withTopLevelAwait(files: readonly string[]): Promise<Set<string>> {
    const folder = dirname(this.entry)
    const { errors }: Pick<BuildFailure, 'errors'> = await this.esbuild
      .build({
        ...NODE_OPTIONS,
        entryPoints: files.map((file, index) => ({ in: file, out: `${index}` })),
        outdir: 'unused',
        absWorkingDir: folder,
        supported: { 'top-level-await': false },
      })
      .catch((failure) => failure)
    return new Set(errors.map(({ location }) => resolve(folder, String(location?.file))))
  }

  readonly hasDefaultExport: (file: string) => Promise<boolean> = memoized(async (file) => {
    const { metafile } = await this.esbuild.build({
      ...NODE_OPTIONS,
      entryPoints: [file],
      metafile: true,
    })
    return Object.values(metafile.outputs)[0].exports.includes('default')
  })
}
