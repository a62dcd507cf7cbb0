import { AsyncLocalStorage } from 'node:async_hooks'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { createRequire, isBuiltin } from 'node:module'
import { dirname, extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'

/** Runs code in the async context of this module's evaluation, which precedes every simulation. */
const runOutside = AsyncLocalStorage.snapshot()

/** The globals that the code of a process receives as variables, as a destructuring pattern. */
export const SCOPE = '{ console, process, Reflect, global, globalThis }'
/** Replaces the keyword in `import()`. It has the same length, so columns in stacks stay correct. */
const IMPORT = '$gyre$'
const IMPORT_CALL = /(?<![\w$#]|[^.]\.)import(?=\s*\()/g
const LITERAL_LOAD = /(\brequire|\$gyre\$)\s*\(\s*(?:\/\*.*?\*\/\s*)?(['"`])([^'"`$\n]+)\2\s*[,)]/g
const COMMENT_LINE = /^[ \t]*(\/\/|\/?\*).*$/gm

type ModuleFactory = (scope: object, importer: unknown) => (...args: unknown[]) => void

export const isGyre = (name: string): boolean => /^gyre($|\/)/.test(name)
export const isInPackage = (file: string): boolean => /[\\/]node_modules[\\/]/.test(file)

/** An ES module is identified by its file and its query, such as `?version=2`. */
export function withoutQuery(id: string): string {
  const file = id.replace(/[?#][^\\/]*$/, '')
  return file === id || existsSync(id) ? id : file
}

/** Unlike `node:vm`, an indirect `eval` stays in Jest's sandbox, whose globals are the replaced ones. */
export function evaluate<T>(code: string, name: string): T {
  try {
    // oxlint-disable-next-line no-eval -- this is how a process loads its modules
    return globalThis.eval(`${code}\n//# sourceURL=${sourceUrl(name)}`)
  } catch (error) {
    // Only the syntax error of a script names the file and the line.
    void new Script(code, { filename: name })
    throw error
  }
}

export function sourceUrl(file: string): string {
  return file.replaceAll(/[\s'"]/g, (one) => (one === "'" ? '%27' : encodeURIComponent(one)))
}

export function fileOfSourceUrl(url: string): string {
  return url.replaceAll(/%(20|22|27)/g, decodeURIComponent)
}

export function memoized<T>(compute: (key: string) => T): (key: string) => T {
  const results = new Map<string, T>()
  return (key) => {
    if (!results.has(key)) results.set(key, compute(key))
    return results.get(key) as T
  }
}

function isValidScript(text: string): boolean {
  try {
    return Boolean(new Script(`(function () {${text}\n})`))
  } catch {
    return false
  }
}

/**
 * Redirects `import()`, which would bypass the process's modules. To find the calls without a parser,
 * each candidate is replaced by a reserved word, which is valid in a string, a comment or a method name.
 */
export function redirectImports(text: string, calleeAt: (offset: number) => string): string {
  const probe = text.replaceAll(IMPORT_CALL, 'enum')
  if (probe === text || isValidScript(probe)) return text
  return text.replaceAll(IMPORT_CALL, (word, at: number) =>
    isValidScript(`${text.slice(0, at)}enum${text.slice(at + word.length)}`) ? word : calleeAt(at),
  )
}

function versionOf(file: string): string {
  // Virtual timestamps repeat in every run, and so would hide an edit.
  const stats = runOutside(() => statSync(file, { throwIfNoEntry: false }))
  return `${stats?.mtimeMs} ${stats?.size}`
}

/** Reads, resolves and compiles each file once for all processes and runs. */
export class SourceFiles {
  private static latest: SourceFiles | undefined
  private readonly versions = new Map<string, string>()

  /** Returns the cache, which starts afresh if a file outside `node_modules` has changed. */
  static current(): SourceFiles {
    const { latest } = SourceFiles
    const isFresh = latest && [...latest.versions].every(([file, was]) => versionOf(file) === was)
    return isFresh ? latest : (SourceFiles.latest = new SourceFiles())
  }

  read(file: string): string {
    if (!isInPackage(file)) this.versions.set(file, versionOf(file))
    return readFileSync(file, 'utf8').replace(/^\uFEFF?(#!.*)?/, '')
  }

  /** Returns the function that resolves the names that this file requires. */
  readonly resolverOf: (file: string) => (name: string) => string = memoized((file) => {
    const { resolve } = createRequire(file)
    return memoized((name) => {
      if (isGyre(name) || isBuiltin(name)) return name
      return resolve(name.startsWith('file:') ? fileURLToPath(name) : name)
    })
  })

  /** Returns an empty string if `require` would not find the name. */
  tryResolve(file: string, name: string): string {
    try {
      return this.resolverOf(file)(name)
    } catch {
      return ''
    }
  }

  /** Whether the file is an ES module or TypeScript. */
  readonly needsBundler: (file: string) => boolean = memoized((file) => {
    const extension = extname(file)
    if (extension !== '.js' && extension !== '') return /^\.(mjs|[cm]?ts|[jt]sx)$/.test(extension)
    if (this.packageTypeOf(dirname(file)) === 'module') return true
    const text = this.read(file)
    return /\b(import|export|await)\b/.test(text) && !isValidScript(text)
  })

  /** Whether the file is TypeScript that is deployed as CommonJS. */
  compilesToCommonJs(file: string): boolean {
    return /\.tsx?$/.test(file)
      ? this.packageTypeOf(dirname(file)) !== 'module'
      : file.endsWith('.cts')
  }

  readonly factoryOf: (file: string) => ModuleFactory = memoized((file) => {
    const parameters = 'exports, require, module, __filename, __dirname'
    return evaluate(
      `(${SCOPE}, ${IMPORT}) => function (${parameters}) {${this.codeOf(file)}\n}`,
      file,
    )
  })

  /** Returns the literal names that a CommonJS file appears to load. */
  loadsOf(file: string): { readonly name: string; readonly isImport: boolean }[] {
    if (/\.(json|node)$/.test(file)) return []
    const matches = this.codeOf(file).replaceAll(COMMENT_LINE, '').matchAll(LITERAL_LOAD)
    return Array.from(matches, ([, how, , name]) => ({ name, isImport: how === IMPORT }))
  }

  private readonly codeOf = memoized((file) => {
    const text = this.read(file)
    if (file.endsWith('.json')) return `module.exports = JSON.parse(${JSON.stringify(text)})`
    return redirectImports(text, () => IMPORT)
  })

  private readonly packageTypeOf: (folder: string) => unknown = memoized((folder) => {
    const manifest = join(folder, 'package.json')
    if (existsSync(manifest)) return JSON.parse(this.read(manifest)).type
    return folder === dirname(folder) ? undefined : this.packageTypeOf(dirname(folder))
  })
}
