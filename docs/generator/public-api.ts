import { readFileSync } from 'node:fs'
import { posix, relative } from 'node:path'
import type TypeScript from 'typescript'
import { ts } from './typescript.js'
import { type DocComment, docCommentOf } from './doc-comment.js'

/** An export of the package, or a public member of an exported class or interface. */
export interface ApiItem {
  readonly name: string
  /** The declarations of the item. An overloaded function has one declaration per overload. */
  readonly declarations: readonly TypeScript.Declaration[]
  readonly comment: DocComment
  readonly symbol: TypeScript.Symbol
}

const { exports } = JSON.parse(readFileSync('package.json', 'utf8')) as {
  readonly exports: Readonly<Record<string, { readonly default?: string }>>
}

/** The source file of each entry point, keyed by import specifier. */
export const ENTRY_POINTS: ReadonlyMap<string, string> = new Map(
  Object.entries(exports).flatMap(([path, entry]) => {
    const source = entry.default?.replace(/^\.\/dist\/(.*)\.js$/, '$1.ts')
    return source === undefined ? [] : [[path.replace('.', 'gyre'), source] as const]
  }),
)

/**
 * Loads the files in lib/ and sim/. The types of Node.js and of npm packages are skipped, because they are
 * slow to parse.
 */
function loadProgram(): TypeScript.Program {
  const lib = ['lib.es5.d.ts', 'lib.esnext.disposable.d.ts']
  const options = { lib, types: [], target: ts.ScriptTarget.ES2023 }
  const host = ts.createCompilerHost(options)
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone
  host.resolveModuleNameLiterals = (names, importer) =>
    names.map(({ text }) => {
      const resolvedFileName = posix.join(posix.dirname(importer), text).replace(/\.js$/, '.ts')
      const isLoaded = text.startsWith('.') && /^(lib|sim)/.test(relative('.', resolvedFileName))
      return { resolvedModule: isLoaded ? { resolvedFileName, extension: '.ts' } : undefined }
    })
  return ts.createProgram([...ENTRY_POINTS.values()], options, host)
}

const program = loadProgram()
export const checker: TypeScript.TypeChecker = program.getTypeChecker()

/** Returns the node to which the doc comment of a declaration is attached. */
function statementOf(declaration: TypeScript.Declaration): TypeScript.Node {
  const isPartOfList = ts.isVariableDeclaration(declaration) || ts.isExportSpecifier(declaration)
  return isPartOfList ? declaration.parent.parent : declaration
}

export function isInternal({ declarations = [] }: TypeScript.Symbol): boolean {
  return declarations.some((one) => 'internal' in docCommentOf(statementOf(one)).tags)
}

function itemOf(name: string, symbol: TypeScript.Symbol): ApiItem {
  const all = symbol.declarations ?? []
  // The implementation of an overloaded function is not one of its public signatures.
  const overloads = all.filter((one) => ts.isFunctionLike(one) && !('body' in one && one.body))
  const declarations = overloads.length > 0 ? overloads : all.slice(0, 1)
  return { name, declarations, comment: docCommentOf(statementOf(declarations[0])), symbol }
}

function exportedItem(symbol: TypeScript.Symbol): ApiItem {
  if ((symbol.flags & ts.SymbolFlags.Alias) === 0) return itemOf(symbol.name, symbol)
  return itemOf(symbol.name, checker.getAliasedSymbol(symbol))
}

/** Lists the exports of an entry point such as `gyre/http`, sorted by name. */
export function exportsOf(entryPoint: string): ApiItem[] {
  const file = program.getSourceFile(
    ENTRY_POINTS.get(entryPoint) as string,
  ) as TypeScript.SourceFile
  return checker
    .getExportsOfModule(checker.getSymbolAtLocation(file) as TypeScript.Symbol)
    .map(exportedItem)
    .toSorted((a, b) => a.name.localeCompare(b.name, 'en'))
}

/** Finds one export of an entry point, and throws if the export does not exist. */
export function exportNamed(entryPoint: string, name: string): ApiItem {
  const item = exportsOf(entryPoint).find((one) => one.name === name)
  if (item === undefined) throw new Error(`${entryPoint} does not export "${name}"`)
  return item
}

/** Lists the public members of a type, including those that it inherits from gyre's own types. */
export function membersOf({ symbol }: ApiItem): ApiItem[] {
  return checker
    .getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol))
    .filter(({ declarations = [] }) => declarations.length > 0 && declarations.every(isPublic))
    .filter((member) => !isInternal(member))
    .map((member) => itemOf(checker.symbolToString(member), member))
}

/** Protected members are included, because users call them in their subclasses. */
function isPublic(declaration: TypeScript.Declaration): boolean {
  const flags = ts.getCombinedModifierFlags(declaration)
  return (
    (flags & ts.ModifierFlags.Private) === 0 &&
    ts.getNameOfDeclaration(declaration)?.kind !== ts.SyntaxKind.PrivateIdentifier &&
    !program.isSourceFileDefaultLibrary(declaration.getSourceFile())
  )
}

/** Returns the name of the class or interface that declares a member. */
export function declaringTypeOf({ declarations: [{ parent }] }: ApiItem): string {
  return (parent as { readonly name?: { readonly text: string } }).name?.text ?? ''
}

/**
 * Formats the resolved type of an alias. The result is easier to read than a definition that uses
 * `typeof`.
 */
export function resolvedTypeOf(alias: TypeScript.TypeAliasDeclaration): string {
  const flags = ts.TypeFormatFlags.InTypeAlias | ts.TypeFormatFlags.NoTruncation
  return checker
    .typeToString(checker.getTypeAtLocation(alias), undefined, flags)
    .replaceAll('"', "'")
}
