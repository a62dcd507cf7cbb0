import { createRequire } from 'node:module'
import type * as Yaml from 'yaml'
import type { Node, Pair, YAMLParseError } from 'yaml'

/**
 * The YAML parser. It is loaded on first use, because importing it would slow down every start of
 * an agent.
 */
let yaml: typeof Yaml

/** The parser needs up to a kilobyte for each token, so these limits fit into a heap of 128 MB. */
export const MAX_YAML_BYTES: number = 4 * 2 ** 20
const [MAX_TOKENS, MAX_DEPTH] = [100_000, 64]

/** A duration or a range of durations, in milliseconds. */
export type Span = number | readonly [least: number, most: number]

const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 }

/**
 * Converts a duration such as `2s` to milliseconds. Returns undefined if the string is not a
 * duration.
 */
export function msOf(text: string): number | undefined {
  if (text === '0') return 0
  const [, digits, unit] = /^(\d+(?:\.\d+)?)\s*(ms|s|m|h)$/.exec(text) ?? []
  return unit === undefined ? undefined : Number(digits) * UNITS[unit]
}

/** The name that error messages use for the document's root value. */
const FILE = 'the file'

/** A value in a YAML file, with its name and position for error messages. */
export class YamlValue {
  private readonly node: Node | null
  private readonly source: YamlSource
  /** The name that error messages use for this value. */
  readonly name: string
  private readonly offset: number

  /** `offset` is the position to report if the value is missing. */
  constructor(node: Node | null, source: YamlSource, name: string, offset: number = 0) {
    this.node = node
    this.name = name
    this.source = source
    this.offset = node?.range?.[0] ?? offset
  }

  /** Throws an "expected X, got Y" error that includes the file, line and column. */
  fail(expected: string): never {
    const got = this.typedNumber ?? JSON.stringify(this.node?.toJSON() ?? null)
    const shown = got.length > 60 ? `${got.slice(0, 57)}…` : got
    return this.refuse(`${this.name}: expected ${expected}, got ${shown}`)
  }

  /** Throws an error with a custom message, and adds the file, line and column to that message. */
  refuse(message: string): never {
    return this.source.refuse(this.offset, message)
  }

  /** Returns the entries of a mapping, and rejects any key that is not in `allowed`. */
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

  /** Whether the value is empty, as in `key:` with nothing after the colon. */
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

  /**
   * Returns the value as a string. Numbers such as `007` and `1.10` are returned exactly as they
   * were written.
   */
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

  /** The source text of a number, or undefined if this value is not a number. */
  private get typedNumber(): string | undefined {
    const { node } = this
    return yaml.isScalar(node) && typeof node.value === 'number' ? node.source : undefined
  }

  /** The position of the value for error messages, such as `gyre.yaml:3:7`. */
  get place(): string {
    return this.source.placeOf(this.offset)
  }

  /** The scalar value, with a quoted number converted to a number. */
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

  /** Reads a duration such as `2s` or `0`, and returns it in milliseconds. */
  ms(min: number = 0, max: number = Infinity): number {
    const ms = msOf(String(this.scalar()))
    if (ms === undefined) return this.fail('a duration with a unit, such as 500ms, 2s or 5m')
    return ms >= min && ms <= max ? ms : this.fail(`a duration from ${min} to ${max} ms`)
  }

  /** Reads a duration, or a range such as `0.2s..3s`, and returns it in milliseconds. */
  span(min: number = 0, max: number = Infinity): Span {
    const parts = String(this.scalar()).split('..')
    if (parts.length !== 2) return this.ms(min, max)
    const [from, to] = parts.map((part) => msOf(part.trim()) ?? NaN)
    if (from >= min && from <= to && to <= max) return [from, to]
    return this.fail('an ascending range of durations, such as 200ms..3s')
  }

  /** Reads an integer, or a range of integers such as `2..9`. */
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

  /** Reads a fraction from 0 to 1, written as `0.1` or `10%`. */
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

/**
 * The YAML file that a value comes from. It is used to report error positions and to expand
 * variables.
 */
interface YamlSource {
  placeOf(offset: number): string
  refuse(offset: number, message: string): never
  /** Substitutes each `${NAME}` in a string, and calls `missing` for an undefined variable. */
  expand(text: string, missing: (name: string) => never): string
}

/** Messages for common YAML syntax errors, by the parser's error code. */
const SYNTAX_MESSAGES: Readonly<Record<string, string>> = {
  TAB_AS_INDENT: 'expected spaces at the start of the line, got a tab',
  BAD_INDENT: 'the indentation does not match the other lines of this block',
  DUPLICATE_KEY: 'duplicate key; delete one of the two entries',
  MULTIPLE_DOCS: 'expected a single YAML document; delete the "---" line',
}
const QUOTES =
  'expected "KEY: VALUE"; quote any value that contains a bracket, a quotation mark, "#" or ": "'
const NO_BREAK = 'the line contains a non-breaking space; replace it with a regular space'
/** Matches the first line that contains an unclosed quote. */
const OPEN_QUOTE = /^(?:.*?[:[,-] +)?(["'])(?:(?!\1).)*$/m

/**
 * Returns the missing closing delimiter if an unterminated quoted string, `[…]` list or `{…}`
 * mapping ends at `offset`.
 */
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

/** Returns the position of a syntax error and a message that explains it. */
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

/** Returns why a text is too expensive to parse. It stops at the first token beyond a limit. */
function excessOf(text: string): string | undefined {
  if (text.length > MAX_YAML_BYTES) return `the file is larger than ${MAX_YAML_BYTES} bytes`
  const parser = new yaml.Parser()
  let tokens = 0
  for (const token of new yaml.Lexer().lex(text)) {
    Array.from(parser.next(token))
    if (parser.stack.length > MAX_DEPTH)
      return `the file is nested more than ${MAX_DEPTH} levels deep`
    if (++tokens > MAX_TOKENS) return `the file has more than ${MAX_TOKENS} tokens; make it shorter`
  }
  return undefined
}

/** Each syntax error would otherwise retain a stack trace, although only the first error is shown. */
function withoutStacks<T>(work: () => T): T {
  const { stackTraceLimit } = Error
  Reflect.set(Error, 'stackTraceLimit', 0)
  try {
    return work()
  } finally {
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit)
  }
}

/**
 * Parses a YAML file. `refuse` is called for syntax errors and for values that later turn out to be
 * invalid, and it must throw. `variables` supplies the values for `${NAME}` in strings. If
 * `variables` is omitted, strings are left unchanged.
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
  const excess = excessOf(text)
  if (excess !== undefined) refuse(`${file}: ${excess}`)
  const options = { lineCounter: lines, prettyErrors: false, keepSourceTokens: true }
  const document = withoutStacks(() => yaml.parseDocument(text, options))
  const [error] = document.errors
  if (error !== undefined) source.refuse(...describeSyntaxError(text, error, document))
  return new YamlValue(document.contents as Node | null, source, FILE)
}
