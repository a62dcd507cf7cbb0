import { GyreError } from './error.js'

/** An option that is a number: its bounds (inclusive), and whether it must be a whole number. */
export interface NumberOptionSpec {
  readonly range: readonly [least: number, most: number]
  readonly whole: boolean
}

/** An option that is one of a few values. */
export interface ChoiceOptionSpec {
  readonly choices: readonly (string | boolean)[]
}

/** A table of options, each with its default; undefined: the default is derived from other options. */
export type OptionSpecs<Name extends string> = Readonly<
  Record<
    Name,
    (NumberOptionSpec | ChoiceOptionSpec) & {
      readonly default: number | string | boolean | undefined
    }
  >
>

/** The values that an option takes, by its row. */
export type ValueOf<Row> = Row extends { readonly choices: readonly (infer Value)[] }
  ? Value
  : number

/**
 * Checks options against their table, and fills in the defaults. `of` says in error messages what the
 * options belong to.
 * @throws GyreError `BAD_OPTION`
 */
export function resolveOptions<Options extends object, Name extends keyof Options & string>(
  specs: OptionSpecs<Name>,
  options: Options,
  context: string = '',
): Required<Pick<Options, Name>> {
  const resolved: Partial<Record<Name, unknown>> = {}
  for (const name of Object.keys(specs) as Name[]) {
    const value = options[name] === undefined ? specs[name].default : options[name]
    checkOption(context === '' ? name : `${context}: ${name}`, specs[name], value)
    resolved[name] = value
  }
  return resolved as Required<Pick<Options, Name>>
}

/** @throws GyreError `BAD_OPTION` unless the value is one that the row allows */
export function checkOption(
  name: string,
  spec: NumberOptionSpec | ChoiceOptionSpec,
  value: unknown,
): void {
  if ('choices' in spec) {
    if (spec.choices.some((choice) => choice === value)) return
    const expected = spec.choices.map((choice) => formatValue(choice)).join(' or ')
    throw new GyreError('BAD_OPTION', `${name}: expected ${expected}, got ${formatValue(value)}`)
  }
  const [min, max] = spec.range
  const fits = typeof value === 'number' && value >= min && value <= max
  if (fits && (!spec.whole || Number.isInteger(value))) return
  const kind = spec.whole ? 'a whole number' : 'a number'
  const message = `${name}: expected ${kind} in ${min}…${max}, got ${formatValue(value)}`
  throw new GyreError('BAD_OPTION', message)
}

/** A value as it stands in an error message. */
export function formatValue(value: unknown): string {
  return typeof value === 'string' ? JSON.stringify(value) : String(value)
}

/** The names of all options of a type, as keys. The compiler refuses a list that lacks one. */
export type NamesOf<Options> = Readonly<Record<keyof Options, unknown>>

/**
 * Refuses options that do not exist: a misspelt one would be ignored in silence. `of` says in error
 * messages what the options belong to, and `replaced` what to use for an option that is gone.
 * @throws GyreError `BAD_OPTION`
 */
export function checkOptionNames<Options extends object>(
  names: NamesOf<Options>,
  options: Options,
  context: string = '',
  replaced: Readonly<Record<string, string>> = {},
): void {
  const prefix = context === '' ? '' : `${context}: `
  if (typeof options !== 'object' || options === null) {
    throw new GyreError('BAD_OPTION', `${prefix}expected an object with options, got ${options}`)
  }
  // Not what a polluted prototype has: it would end every call.
  for (const name of Object.keys(options)) {
    if (Object.hasOwn(names, name)) continue
    const isReplaced = Object.hasOwn(replaced, name)
    const hint = isReplaced ? `: ${replaced[name]}` : didYouMean(name, Object.keys(names))
    throw new GyreError('BAD_OPTION', `${prefix}unknown option ${JSON.stringify(name)}${hint}`)
  }
}

/** The end of an error about an unknown word: the known one that is nearest to it, if any is near. */
export function didYouMean(word: string, known: readonly string[]): string {
  const [near] = known
    .map((name) => ({ name, letters: editDistance(name, word) }))
    .filter(({ letters }) => letters <= word.length / 2)
    .toSorted((one, other) => one.letters - other.letters)
  return near === undefined ? '' : `; did you mean ${near.name}?`
}

/**
 * How many letters to insert, remove, replace, or swap with their neighbour, to get from one word to the
 * other (Damerau–Levenshtein, each letter once).
 */
function editDistance(one: string, other: string): number {
  let before: number[] = []
  let row = Array.from({ length: other.length + 1 }, (_, at) => at)
  for (let i = 1; i <= one.length; i++) {
    const next = [i]
    for (let j = 1; j <= other.length; j++) {
      const replaced = row[j - 1] + (one[i - 1] === other[j - 1] ? 0 : 1)
      const isSwap = one[i - 1] === other[j - 2] && one[i - 2] === other[j - 1]
      const swapped = isSwap ? before[j - 2] + 1 : Infinity
      next.push(Math.min(replaced, swapped, row[j] + 1, next[j - 1] + 1))
    }
    before = row
    row = next
  }
  return row[other.length]
}
