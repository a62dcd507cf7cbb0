import ts from 'typescript'
import { MADE_BY_GYRE } from './releases.js'

// Finds type changes that would break programs written for an older build. TypeScript's
// assignability check is unsuitable for this purpose. It rejects harmless changes, such as
// different private fields or new error codes, but accepts the removal of an option.

/**
 * Whether a user program reads or writes values of a type. A type that programs read may gain
 * fields and union members. A type that programs write (options, arguments and callback results)
 * must not become stricter.
 */
type Side = 'reads' | 'writes'

const turned = (side: Side): Side => (side === 'reads' ? 'writes' : 'reads')

const EMPTY = ts.TypeFlags.Undefined | ts.TypeFlags.Null | ts.TypeFlags.Void
const LITERAL =
  ts.TypeFlags.StringLiteral | ts.TypeFlags.NumberLiteral | ts.TypeFlags.BooleanLiteral
/** Generic types, which have no structure to compare until a program instantiates them. */
const OPEN = ts.TypeFlags.TypeParameter | ts.TypeFlags.Index | ts.TypeFlags.Conditional

class TypeComparison {
  readonly #checker: ts.TypeChecker
  /**
   * The symbols that the old build exports. These are the only types that programs can refer to by
   * name.
   */
  readonly #exported: ReadonlySet<ts.Symbol>
  readonly #seen = new Map<string, string[]>()
  readonly #ids = new Map<ts.Type, number>()

  constructor(checker: ts.TypeChecker, exported: Iterable<ts.Symbol>) {
    this.#checker = checker
    this.#exported = new Set(exported)
  }

  /**
   * Compares `now` with `old`, and returns the differences that would break an existing program.
   * Each difference is prefixed with its path.
   */
  compare(path: string, old: ts.Type, now: ts.Type, side: Side): string[] {
    if (old === now) return []
    const key = `${this.#idOf(old)} ${this.#idOf(now)} ${side}`
    const known = this.#seen.get(key)
    // The cache also stops the recursion for types that refer to themselves.
    if (known) return known
    const found: string[] = []
    this.#seen.set(key, found)
    found.push(...this.#compare(path, old, now, side))
    return found
  }

  #idOf(type: ts.Type): number {
    const id = this.#ids.get(type) ?? this.#ids.size
    this.#ids.set(type, id)
    return id
  }

  #compare(path: string, old: ts.Type, now: ts.Type, side: Side): string[] {
    const any = ts.TypeFlags.Any | ts.TypeFlags.Unknown
    if ((side === 'reads' ? old : now).flags & any || now.flags & ts.TypeFlags.Any) return []
    if (old.flags & ts.TypeFlags.IndexedAccess && now.flags & ts.TypeFlags.IndexedAccess) {
      const [before, after] = [old, now] as ts.IndexedAccessType[]
      return this.#compareFields(path, before.objectType, after.objectType, side)
    }
    if (old.flags & OPEN && now.flags & OPEN) return []
    if (old.isUnion() || now.isUnion()) return this.#compareUnions(path, old, now, side)
    if (old.flags & ts.TypeFlags.Object && now.flags & ts.TypeFlags.Object) {
      return this.#compareObjects(path, old, now, side)
    }
    if (old.isIntersection() || now.isIntersection()) {
      return this.#compareObjects(path, old, now, side)
    }
    const [given, wanted] = side === 'reads' ? [now, old] : [old, now]
    if (this.#checker.isTypeAssignableTo(given, wanted)) return []
    return [`${path}: ${this.#text(old)} has become ${this.#text(now)}`]
  }

  #compareUnions(path: string, old: ts.Type, now: ts.Type, side: Side): string[] {
    const before = partsOf(old)
    const after = partsOf(now)
    const lost = before
      .filter(({ flags }) => flags & LITERAL)
      .filter((one) => !after.some((other) => this.#isSame(one, other)))
      .map((one) => `${path}: the value ${this.#text(one)} is gone`)
    const [given, wanted] = side === 'reads' ? [after, before] : [before, after]
    const refused = given
      .filter(({ flags }) => !(flags & LITERAL))
      .flatMap((one) => {
        const alike = wanted.filter((other) => kindOf(other) === kindOf(one))
        const tries = alike.map((other) => {
          return side === 'reads'
            ? this.compare(path, other, one, side)
            : this.compare(path, one, other, side)
        })
        if (tries.some((tried) => tried.length === 0)) return []
        const nearest = tries.toSorted((one, other) => one.length - other.length)[0]
        const verb = side === 'reads' ? 'may now be' : 'may no longer be'
        return nearest ?? [`${path} ${verb} ${this.#text(one)}`]
      })
    return [...lost, ...refused]
  }

  /** Whether the new type accepts the literal value `old`. */
  #isSame(old: ts.Type, now: ts.Type): boolean {
    return this.#text(old) === this.#text(now) || this.#checker.isTypeAssignableTo(old, now)
  }

  #compareObjects(path: string, old: ts.Type, now: ts.Type, place: Side): string[] {
    if (isForeign(old)) return this.#compareForeign(path, old, now, place)
    if (isNamed(old) && !this.#exported.has(old.symbol)) return []
    const side = isMadeByGyre(old) ? 'reads' : place
    const found = this.#compareFields(path, old, now, side)
    if (side === 'writes') {
      const added = now.getProperties().filter(({ name }) => !old.getProperty(name))
      const needed = added.filter(
        (one) => !isOptional(one) && !isHidden(one) && !one.name.startsWith('__@'),
      )
      found.push(...needed.map(({ name }) => `${path}.${name} is new, and required`))
    }
    for (const [kind, word] of [
      [ts.SignatureKind.Call, '()'],
      [ts.SignatureKind.Construct, '.constructor()'],
    ] as const) {
      const signatures = this.#checker.getSignaturesOfType(now, kind)
      for (const signature of this.#checker.getSignaturesOfType(old, kind)) {
        if (isInner(signature)) continue
        const tries = signatures.map((one) =>
          this.#compareCalls(`${path}${word}`, signature, one, side),
        )
        if (tries.some((tried) => tried.length === 0)) continue
        const nearest = tries.toSorted((one, other) => one.length - other.length)[0]
        found.push(...(nearest ?? [`${path}${word}: can no longer be called`]))
      }
    }
    return found
  }

  /** Compares each field of the old type with the same field of the new type. */
  #compareFields(path: string, old: ts.Type, now: ts.Type, side: Side): string[] {
    const found: string[] = []
    for (const field of old.getProperties()) {
      if (isHidden(field) || isInner(field)) continue
      const where = field.name === 'prototype' ? path : `${path}.${plain(field.name)}`
      const other = this.#checker.getPropertyOfType(now, field.name) ?? this.#sameSymbol(now, field)
      if (!other || isHidden(other)) {
        found.push(`${where} is gone`)
        continue
      }
      const [given, wanted] = side === 'reads' ? [other, field] : [field, other]
      if (isOptional(given) && !isOptional(wanted)) {
        found.push(side === 'reads' ? `${where} may now be missing` : `${where} is now required`)
        continue
      }
      const [before, after] = [field, other].map((one) => this.#checker.getTypeOfSymbol(one))
      found.push(...this.compare(where, before, after, side))
    }
    return found
  }

  #compareCalls(path: string, old: ts.Signature, now: ts.Signature, side: Side): string[] {
    const found: string[] = []
    const after = now.getParameters()
    for (const [i, parameter] of old.getParameters().entries()) {
      const other = after[i]
      if (!other) found.push(`${path}: the argument ${parameter.name} is gone`)
      else {
        const where = `${path} ${parameter.name}`
        if (side === 'reads' && isOptional(parameter) && !isOptional(other)) {
          found.push(`${where} is now required`)
        }
        const types = [parameter, other].map((one) => this.#checker.getTypeOfSymbol(one))
        found.push(...this.compare(where, types[0], types[1], turned(side)))
      }
    }
    if (side === 'reads') {
      const added = after.slice(old.getParameters().length).filter((one) => !isOptional(one))
      found.push(...added.map(({ name }) => `${path}: the argument ${name} is new, and required`))
    }
    return [
      ...found,
      ...this.compare(`${path} result`, old.getReturnType(), now.getReturnType(), side),
    ]
  }

  /**
   * Compares types from the standard library, Node.js or another package. If the names are equal,
   * only the type arguments are compared.
   */
  #compareForeign(path: string, old: ts.Type, now: ts.Type, side: Side): string[] {
    if (old.symbol.name === now.symbol?.name) {
      const [before, after] = [old, now].map((one) =>
        this.#checker.getTypeArguments(one as ts.TypeReference),
      )
      return before.flatMap((one, i) => (after[i] ? this.compare(path, one, after[i], side) : []))
    }
    const [given, wanted] = side === 'reads' ? [now, old] : [old, now]
    if (this.#checker.isTypeAssignableTo(given, wanted)) return []
    return [`${path}: ${this.#text(old)} has become ${this.#text(now)}`]
  }

  /**
   * Finds a symbol-keyed property such as `[Symbol.asyncDispose]`, whose internal name differs
   * between files.
   */
  #sameSymbol(now: ts.Type, { name }: ts.Symbol): ts.Symbol | undefined {
    return now.getProperties().find((one) => plain(one.name) === plain(name))
  }

  #text(type: ts.Type): string {
    return this.#checker.typeToString(type).replaceAll(/import\(".*?"\)\./g, '')
  }
}

/**
 * Whether the declaration is marked `@internal`, in which case it may disappear from the types. A
 * separate test checks that it still exists at run time.
 */
function isInner(one: ts.Symbol | ts.Signature): boolean {
  return one.getJsDocTags().some(({ name }) => name === 'internal')
}

/**
 * Returns the broad kind of a type. Union members are compared only with members of the same kind.
 */
function kindOf({ flags }: ts.Type): number {
  if (flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) return ts.TypeFlags.Object
  return flags & EMPTY ? EMPTY : flags
}

function partsOf(type: ts.Type): readonly ts.Type[] {
  return type.isUnion() ? type.types : [type]
}

function plain(name: string): string {
  return name.replace(/^__@(\w+)@\d+$/, '[$1]')
}

function isOptional(symbol: ts.Symbol): boolean {
  const declaration = symbol.valueDeclaration
  const isParameter = declaration !== undefined && ts.isParameter(declaration)
  const isLoose = isParameter && Boolean(declaration.questionToken ?? declaration.dotDotDotToken)
  return isLoose || Boolean(symbol.flags & ts.SymbolFlags.Optional)
}

function isHidden({ declarations, name }: ts.Symbol): boolean {
  const hidden = ts.ModifierFlags.Private | ts.ModifierFlags.Protected
  return (
    name.includes('#') ||
    Boolean(declarations?.some((one) => ts.getCombinedModifierFlags(one) & hidden))
  )
}

function isNamed({ symbol }: ts.Type): boolean {
  return Boolean(symbol && symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface))
}

/**
 * Whether gyre creates the values of this type, so that programs only pass them back. Such a type
 * may gain required fields.
 */
function isMadeByGyre(type: ts.Type): boolean {
  const isClass = Boolean(type.symbol && type.symbol.flags & ts.SymbolFlags.Class)
  return isClass || (isNamed(type) && MADE_BY_GYRE.includes(type.symbol.name))
}

/**
 * Whether the type is a class or interface from the standard library, Node.js or another package.
 */
function isForeign(type: ts.Type): boolean {
  if (!isNamed(type)) return false
  const files = type.symbol.declarations?.map((one) => one.getSourceFile().fileName) ?? []
  return files.every((file) => /\/node_modules\/(?!gyre\/)/.test(file))
}

const OPTIONS: ts.CompilerOptions = {
  target: ts.ScriptTarget.ES2023,
  module: ts.ModuleKind.NodeNext,
  moduleResolution: ts.ModuleResolutionKind.NodeNext,
  lib: ['lib.es2023.d.ts', 'lib.esnext.disposable.d.ts'],
  types: ['node'],
  strict: true,
  skipLibCheck: true,
}

/**
 * An entry point of the package, with the paths of its declaration files in the old and the current
 * build.
 */
export interface EntryPoint {
  readonly name: string
  readonly old: string
  readonly now: string
}

/** Returns a message for each change that would break a program written against the old types. */
export function missingIn(entries: readonly EntryPoint[]): string[] {
  const files = entries.flatMap(({ old, now }) => [old, now])
  const program = ts.createProgram(files, OPTIONS)
  const checker = program.getTypeChecker()
  const exported = (file: string): readonly ts.Symbol[] => {
    return checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)!)!)
  }
  const target = (one: ts.Symbol): ts.Symbol => {
    return one.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(one) : one
  }
  const all = entries.flatMap(({ old }) => exported(old).map(target))
  const comparison = new TypeComparison(checker, all)
  const found = entries.flatMap(({ name, old, now }) => {
    const after = new Map(exported(now).map((one) => [one.name, one]))
    return exported(old).flatMap((one) => {
      const path = `${name} ${one.name}`
      const other = after.get(one.name)
      if (!other) return [`${path} is gone`]
      if (!isValue(one, target(one))) return []
      if (!isValue(other, target(other))) return [`${path} is only a type now`]
      const types = [one, other].map((symbol) => checker.getTypeOfSymbol(target(symbol)))
      return comparison.compare(path, types[0], types[1], 'reads')
    })
  })
  return [...new Set(found)]
}

/**
 * Whether the export exists at run time. A type-only export is compared only if a run-time export
 * refers to it.
 */
function isValue(exported: ts.Symbol, target: ts.Symbol): boolean {
  const isTyped = exported.declarations?.some((one) => ts.isTypeOnlyExportDeclaration(one))
  return !isTyped && Boolean(target.flags & ts.SymbolFlags.Value)
}
