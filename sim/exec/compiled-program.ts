import { realpathSync, statSync } from 'node:fs'
import { dirname, isAbsolute, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { errorMessage } from '../../lib/base/error.js'
import { SimError } from '../plans/sim-error.js'
import { type Bundle, type BundledModules, Bundler } from './bundler.js'
import { ModuleInspector } from './module-inspector.js'
import { SourceFiles, withoutQuery } from './source-files.js'

/** A file needs another bundle if a process has already loaded a different part of its imports. */
const MAX_BUNDLES_PER_FILE = 16

const programs = new WeakMap<SourceFiles, Map<string, CompiledProgram>>()

/** The bundles of an entry file and of its computed imports, for all processes and runs. */
export class CompiledProgram {
  readonly entry: string
  readonly files: SourceFiles
  private readonly inspector: ModuleInspector
  private readonly bundles = new Map<string, Bundle[]>()

  private constructor(entry: string, files: SourceFiles) {
    this.entry = entry
    this.files = files
    this.inspector = new ModuleInspector(entry)
  }

  static of(entry: string): CompiledProgram {
    const files = SourceFiles.current()
    const known = programs.getOrInsertComputed(files, () => new Map())
    const program = known.getOrInsertComputed(entry, () => new CompiledProgram(entry, files))
    return program
  }

  entryBundle(): Promise<Bundle> {
    return this.bundleOf(this.entry, new Map()).catch((error) => {
      if (error instanceof SimError) throw error
      throw new SimError('USAGE', `cannot compile "${this.entry}": ${errorMessage(error)}`)
    })
  }

  /** Returns a bundle of a file and its imports, without the modules that a process has loaded. */
  async bundleOf(root: string, loaded: BundledModules): Promise<Bundle> {
    const known = this.bundles.get(root) ?? []
    const fitting = known.find(
      ({ modules, omitted }) =>
        [...omitted].every((file) => loaded.has(file)) &&
        ![...modules.keys()].some((file) => loaded.has(file)),
    )
    if (fitting !== undefined) return fitting
    const bundle = await new Bundler(root, this.files, this.inspector, new Map(loaded)).build()
    // A query is often a timestamp, so its bundles would accumulate.
    if (root !== withoutQuery(root)) return bundle
    this.bundles.set(root, [bundle, ...known].slice(0, MAX_BUNDLES_PER_FILE))
    return bundle
  }

  /** Returns the module that `import(given)` loads, or an empty string if there is none. */
  async resolve(given: string, importer: string): Promise<string> {
    const [, name = given, query = ''] = /^((?:[./]|file:).*?)([?#].*)$/.exec(given) ?? []
    const file = await this.findFile(name, importer)
    if (query === '') return file
    // The name of a folder may contain the same characters as a query.
    if (file === '') return this.findFile(given, importer)
    return this.files.needsBundler(file)
      ? file + query.replaceAll(/[\\/]/g, encodeURIComponent)
      : file
  }

  private async findFile(given: string, importer: string): Promise<string> {
    const name = given.startsWith('file:') ? fileURLToPath(given) : given
    const path = resolve(dirname(importer), name)
    const isPath = isAbsolute(name) || name.startsWith('.')
    if (isPath && statSync(path, { throwIfNoEntry: false })?.isFile()) return realpathSync(path)
    // A CommonJS program may have no esbuild.
    const found = await this.inspector.resolve(name, importer, 'dynamic-import').catch(() => '')
    return found || this.files.tryResolve(importer, name)
  }
}
