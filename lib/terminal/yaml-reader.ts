import { createRequire } from 'node:module'
import type * as Yaml from 'yaml'
import type { Node, Pair, YAMLParseError } from 'yaml'

/** Loaded with the first file that is read: every start of an agent would take longer by it. */
let yaml: typeof Yaml

/** A time in milliseconds, or a range of times. */
export type Span = number | readonly [least: number, most: number]

const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 }

/** A time with its unit, in milliseconds; undefined: it is not one. */
function msOf(text: string): number | undefined {
  const [, digits, unit] = /^(\d+(?:\.\d+)?)\s*(ms|s|m|h)$/.exec(text) ?? []
  return unit === undefined ? undefined : Number(digits) * UNITS[unit]
}

/** Name of a whole file in messages. */
const FILE = 'the file'

/** A value of a YAML file, with its name and position for error messages. */
export class YamlValue {
  private readonly node: Node | null
  private readonly source: YamlSource
  /** Name in error messages. */
  readonly name: string
  private readonly offset: number

  /** `offset`: where it stands if it is missing. */
  constructor(node: Node | null, source: YamlSource, name: string, offset: number = 0) {
    this.node = node
    this.name = name
    this.source = source
    this.offset = node?.range?.[0] ?? offset
  }

  /** Throws what was expected, with file, line and column. */
  fail(expected: string): never {
    const got = this.typedNumber ?? JSON.stringify(this.node?.toJSON() ?? null)
    const shown = got.length > 60 ? `${got.slice(0, 57)}…` : got
    return this.refuse(`${this.name}: expected ${expected}, got ${shown}`)
  }

  /** Throws what is wrong, where `fail` cannot say it, with file, line and column. */
  refuse(message: string): never {
    return this.source.refuse(this.offset, message)
  }

  /** The keys of a mapping, only these allowed. */
  fields(...allowed: readonly string[]): Map<string, YamlValue> {
    if (this.node === null && this.name === FILE)
      this.refuse('the file is empty; expected lines of the form KEY: VALUE')
    if (!yaml.isMap(this.node)) {
      const isText = yaml.isScalar(this.node) && typeof this.node.value === 'string'
      return this.fail(isText ? 'KEY: VALUE, with a space after the colon' : 'a mapping')
    }
    const fields = new Map<string, YamlValue>()
    for (const { key, value } of this.node.items as Pair<Node, Node | null>[]) {
      const name = String(key.toJSON())
      const from = key.range?.[0]
      if (!allowed.includes(name)) {
        const known = allowed.join(', ')
        this.source.refuse(from as number, `unknown key "${name}"; expected one of ${known}`)
      }
      fields.set(name, new YamlValue(value, this.source, name, from))
    }
    return fields
  }

  get isMapping(): boolean {
    return yaml.isMap(this.node)
  }

  /** Whether nothing is written after the key. */
  get isEmpty(): boolean {
    return this.node === null || (yaml.isScalar(this.node) && this.node.value === null)
  }

  list(): YamlValue[] {
    if (!yaml.isSeq(this.node)) return this.fail('a list')
    return (this.node.items as Node[]).map(
      (item, i) => new YamlValue(item, this.source, `${this.name}[${i}]`),
    )
  }

  get isList(): boolean {
    return yaml.isSeq(this.node)
  }

  /** Text as it was typed, also where YAML reads a number: `007`, `1.10`, 19 digits. */
  text(): string {
    const value = this.typedNumber ?? this.scalar()
    if (typeof value !== 'string') return this.fail('a string')
    if (value.includes('\ufffd')) return this.fail('valid UTF-8 (save the file as UTF-8)')
    return this.source.expand(value, (name) =>
      this.refuse(
        `${this.name}: the environment variable ${name} is not set; set it or pass --env ${name}=VALUE`,
      ),
    )
  }

  /** A number as it was typed; undefined: this is something else. */
  private get typedNumber(): string | undefined {
    const { node } = this
    return yaml.isScalar(node) && typeof node.value === 'number' ? node.source : undefined
  }

  /** Place for messages: `gyre.yaml:3:7`. */
  get place(): string {
    return this.source.placeOf(this.offset)
  }

  /** The value; a number also where it was put in quotes. */
  private get numeral(): unknown {
    const value = this.scalar()
    return typeof value === 'string' && /^\d+(\.\d+)?$/.test(value) ? Number(value) : value
  }

  oneOf<T extends string>(choices: readonly T[]): T {
    const value = this.scalar()
    const found = choices.find((choice) => choice === value)
    return found ?? this.fail(`one of ${choices.join(', ')}`)
  }

  number(min: number, max: number): number {
    const value = this.numeral
    if (typeof value === 'number' && value >= min && value <= max) return value
    return this.fail(`a number from ${min} to ${max}`)
  }

  whole(min: number, max: number): number {
    const value = this.numeral
    if (Number.isInteger(value) && (value as number) >= min && (value as number) <= max) {
      return value as number
    }
    return this.fail(`an integer from ${min} to ${max}`)
  }

  /** A time with its unit, in milliseconds. */
  ms(min: number = 0, max: number = Infinity): number {
    const ms = msOf(String(this.scalar()))
    if (ms === undefined) return this.fail('a duration with a unit, such as 500ms, 2s or 5m')
    return ms >= min && ms <= max ? ms : this.fail(`a duration from ${min} to ${max} ms`)
  }

  /** A time, or a range of times such as `0.2s..3s`, in milliseconds. */
  span(min: number = 0, max: number = Infinity): Span {
    const parts = String(this.scalar()).split('..')
    if (parts.length !== 2) return this.ms(min, max)
    const [from, to] = parts.map((part) => msOf(part.trim()) ?? NaN)
    if (from >= min && from <= to && to <= max) return [from, to]
    return this.fail('an ascending range of durations, such as 200ms..3s')
  }

  /** A whole number, or a range of them such as `2..9`. */
  wholeRange(min: number, max: number): readonly [least: number, most: number] {
    const [, first, last] = /^(\d+)\.\.(\d+)$/.exec(String(this.scalar())) ?? []
    if (first === undefined) {
      const one = this.whole(min, max)
      return [one, one]
    }
    const [from, to] = [Number(first), Number(last)]
    if (from >= min && from <= to && to <= max) return [from, to]
    return this.fail(`an ascending range within ${min}..${max}`)
  }

  /** A part of 1, written `0.1` or `10%`. */
  rate(): number {
    const value = this.scalar()
    const [, percent] = /^(\d+(?:\.\d+)?)%$/.exec(String(value)) ?? []
    const rate = percent === undefined ? value : Number(percent) / 100
    if (typeof rate === 'number' && rate >= 0 && rate <= 1) return rate
    return this.fail('a fraction, such as 0.1 or 10%')
  }

  scalar(): unknown {
    return yaml.isScalar(this.node) ? this.node.value : this.fail('a single value')
  }
}

/** Position of a value, for error messages. */
interface YamlSource {
  placeOf(offset: number): string
  refuse(offset: number, message: string): never
  /** Puts in the values of `${NAME}`; `missing` throws. */
  expand(text: string, missing: (name: string) => never): string
}

/** Sentences for the errors of YAML's grammar that people make, by their codes. */
const SYNTAX_MESSAGES: Readonly<Record<string, string>> = {
  TAB_AS_INDENT: 'expected spaces at the start of the line, got a tab',
  BAD_INDENT: 'the indentation does not match the other lines of this block',
  DUPLICATE_KEY: 'duplicate key; delete one of the two entries',
  MULTIPLE_DOCS: 'expected a single YAML document; delete the "---" line',
}
const QUOTES =
  'expected "KEY: VALUE"; quote any value that contains a bracket, a quote, "#" or ": "'
const NO_BREAK = 'the line contains a non-breaking space; replace it with a regular space'
/** The first line with a quote that does not end there. */
const OPEN_QUOTE = /^(?:.*?[:[,-] +)?(["'])(?:(?!\1).)*$/m

/** Returns the delimiter that is missing from a quoted string or a flow collection that ends at `offset`. */
function missingCloser(document: Yaml.Document, offset: number): 'quote' | ']' | '}' | undefined {
  let closer: ReturnType<typeof missingCloser>
  yaml.visit(document, {
    Scalar(_key, { type, range }) {
      if (range?.[1] === offset && type?.startsWith('QUOTE')) closer = 'quote'
    },
    Collection(_key, { srcToken: token, range }) {
      if (token?.type !== 'flow-collection' || range?.[1] !== offset) return
      const expected = token.start.source === '[' ? ']' : '}'
      if (token.end[0]?.source !== expected) closer = expected
    },
  })
  return closer
}

/** Says what is wrong with the grammar of a text, and where. */
function describeSyntaxError(
  text: string,
  { code, pos }: YAMLParseError,
  document: Yaml.Document,
): [number, string] {
  const closer = missingCloser(document, pos[0])
  const quote = closer === 'quote' && code === 'MISSING_CHAR' ? OPEN_QUOTE.exec(text) : null
  const at = quote?.index ?? pos[0]
  const begin = text.lastIndexOf('\n', at - 1) + 1
  const [line] = text.slice(begin).split('\n', 1)
  const [, key] = /^[\s{-]*([\w-]+)\s*:/.exec(line) ?? []
  const bracket = closer === 'quote' ? undefined : closer
  let fault = SYNTAX_MESSAGES[code] ?? QUOTES
  if (line.includes('\u00a0')) fault = NO_BREAK
  else if (quote !== null) fault = `expected a closing ${quote[1]}`
  else if (bracket !== undefined) fault = `expected a closing ${bracket} before this position`
  else if (code === 'BLOCK_AS_IMPLICIT_KEY' && !/: .*: /.test(line)) {
    const isFirst = text.slice(begin, at).trim() === ''
    fault = isFirst ? SYNTAX_MESSAGES.BAD_INDENT : 'the next line is indented too far'
  }
  return [at, key === undefined ? fault : `${key}: ${fault}`]
}

/**
 * Reads a YAML file. `refuse` throws what is wrong with it, here or later. `variables`: the values of
 * `${NAME}` in texts; without it they stay as they are.
 */
export function readDocument(
  text: string,
  file: string,
  refuse: (message: string) => never,
  variables?: (name: string) => string | undefined,
): YamlValue {
  yaml ??= createRequire(import.meta.url)('yaml') as typeof Yaml
  const lines = new yaml.LineCounter()
  const source: YamlSource = {
    placeOf(offset) {
      const { line, col } = lines.linePos(offset)
      return `${file}:${line}:${col}`
    },
    refuse: (offset, message) => refuse(`${source.placeOf(offset)}: ${message}`),
    expand(value, missing) {
      if (variables === undefined) return value
      return value.replace(
        /\$\{([^}]*)\}/g,
        (_all, name: string) => variables(name) ?? missing(name),
      )
    },
  }
  const document = yaml.parseDocument(text, {
    lineCounter: lines,
    prettyErrors: false,
    keepSourceTokens: true,
  })
  const [error] = document.errors
  if (error !== undefined) source.refuse(...describeSyntaxError(text, error, document))
  return new YamlValue(document.contents as Node | null, source, FILE)
}
