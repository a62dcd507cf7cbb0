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

/** Counts the arrays and objects in JSON text, which does not have to be complete or valid. */
export function measureJson(text: string): {
  readonly containers: number
  readonly maxDepth: number
  readonly unclosed: number
} {
  let [containers, maxDepth, unclosed] = [0, 0, 0]
  scanJson(text, (character) => {
    if (character === '}' || character === ']') unclosed--
    else if (character === '{' || character === '[') {
      containers++
      maxDepth = Math.max(maxDepth, ++unclosed)
    }
  })
  return { containers, maxDepth, unclosed }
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
