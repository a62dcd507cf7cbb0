import { isAbsolute } from 'node:path'
import { SimError } from '../plans/sim-error.js'
import type { Bundle, BundledModule } from './bundler.js'
import type { CompiledProgram } from './compiled-program.js'
import { missingModule, ModuleRegistry, type ModuleRegistryDeps } from './module-registry.js'
import { isInPackage, withoutQuery } from './source-files.js'

interface ProgramLoaderDeps extends Pick<ModuleRegistryDeps, 'scope' | 'loadShared' | 'refuse'> {
  /** Runs a task while virtual time stands still. The caller resumes before the next task starts. */
  holdTime<T>(task: () => Promise<T>): Promise<T>
}

/** Runs the bundles of one process: that of the entry file, and one for each computed import. */
export class ProgramLoader {
  readonly modules: ModuleRegistry
  private readonly bundles = new Set<Bundle>()
  private readonly loaded = new Map<string, BundledModule>()
  private readonly shared = new Map<string, unknown>()
  private readonly program: CompiledProgram
  private readonly deps: ProgramLoaderDeps

  constructor(program: CompiledProgram, deps: ProgramLoaderDeps) {
    this.program = program
    this.deps = deps
    this.modules = new ModuleRegistry({
      ...deps,
      entry: program.entry,
      files: program.files,
      loadShared: (name) => this.shared.get(name) ?? deps.loadShared(name),
      prepareImport: (name, importer) => this.prepareImport(name, importer),
    })
  }

  run(bundle: Bundle): Promise<unknown> {
    this.bundles.add(bundle)
    for (const [file, module] of bundle.modules) this.loaded.set(file, module)
    for (const [name, exports] of bundle.shared) this.shared.set(name, exports)
    return bundle.run(this.modules, this.deps.scope)
  }

  /** Replaces positions in the bundles with positions in the sources. */
  locate(text: string): string {
    if (!text.includes('.bundle:')) return text
    return [...this.bundles].reduce((all, { positions }) => positions?.locate(all) ?? all, text)
  }

  private async prepareImport(name: string, importer: string): Promise<string> {
    const { program, loaded, deps } = this
    const file = await deps.holdTime(() => program.resolve(name, importer))
    if (file === '') throw missingModule(name, importer)
    const bundle = await deps.holdTime(async () => {
      if (loaded.has(file) || !isAbsolute(file)) return undefined
      return program.bundleOf(file, loaded).catch((error) => {
        // The registry can load CommonJS without a bundle, and share an ES package without esbuild.
        const isShared = error instanceof SimError && isInPackage(file)
        if (isShared || !program.files.needsBundler(withoutQuery(file))) return undefined
        throw error
      })
    })
    if (bundle !== undefined) await this.run(bundle)
    return file
  }
}
