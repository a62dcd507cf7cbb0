// These functions read the structure of JSON text without building its values. They let a caller
// reject text that would be too expensive to parse, and keep a value exactly as it was written.

/** Calls `visit` with each character that is outside a string, and with the index of that character. */
export function scanJson(text: string, visit: (character: string, index: number) => void): void {
  let isInString = false
  for (let index = 0; index < text.length; index++) {
    const character = text[index]
    if (character === '"') isInString = !isInString
    else if (!isInString) visit(character, index)
    else if (character === '\\') index++
  }
}

/** Counts the arrays, objects and separators in JSON text, which does not have to be complete or valid. */
export function measureJson(text: string): {
  readonly containers: number
  readonly maxDepth: number
  readonly unclosed: number
  readonly commas: number
  readonly colons: number
} {
  let [containers, maxDepth, unclosed, commas, colons] = [0, 0, 0, 0, 0]
  scanJson(text, (character) => {
    if (character === '}' || character === ']') unclosed--
    else if (character === ',') commas++
    else if (character === ':') colons++
    else if (character === '{' || character === '[') {
      containers++
      maxDepth = Math.max(maxDepth, ++unclosed)
    }
  })
  return { containers, maxDepth, unclosed, commas, colons }
}

/** Returns the name and the text of each member of a valid JSON object, including duplicates. */
export function membersOfJson(text: string): [name: string, text: string][] {
  const members: [string, string][] = []
  let [depth, start, colon] = [0, text.indexOf('{') + 1, -1]
  scanJson(text, (character, index) => {
    if (depth === 1 && character === ':') colon = index
    else if (depth === 1 && colon > start && (character === ',' || character === '}')) {
      members.push([JSON.parse(text.slice(start, colon)), text.slice(colon + 1, index).trim()])
      start = index + 1
    }
    if (character === '{' || character === '[') depth++
    else if (character === '}' || character === ']') depth--
  })
  return members
}

/** Matches, at `lastIndex`, an integer literal that is long enough to lose digits in a double. */
const LONG_INTEGER = /(?<![\d.eE]|[eE][+-])\d{16,}(?![\d.eE])/y

/**
 * Returns whether parsing would silently turn an integer, such as a 64-bit id, into another integer.
 * The text must be valid JSON whose numbers are finite.
 */
export function hasRoundedInteger(text: string): boolean {
  let isRounded = false
  scanJson(text, (_character, index) => {
    LONG_INTEGER.lastIndex = index
    const digits = LONG_INTEGER.exec(text)?.[0]
    if (digits === undefined) return
    const value = Number(digits)
    isRounded ||= String(value) !== digits && BigInt(value) !== BigInt(digits)
  })
  return isRounded
}
