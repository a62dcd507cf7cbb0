// Reduces esbuild's source maps to what a stack trace needs, which is the file and the line. A process
// that enables source maps decodes and retains every position, and esbuild emits one for each token.

const DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'

/** Decodes Base64 VLQ, in which each digit has five bits and a continuation bit. The sign comes first. */
function decode(segment) {
  const numbers = []
  let [bits, shift] = [0, 0]
  for (const character of segment) {
    const digit = DIGITS.indexOf(character)
    bits |= (digit & 31) << shift
    shift += 5
    if (digit >= 32) continue
    numbers.push(bits & 1 ? -(bits >> 1) : bits >> 1)
    bits = shift = 0
  }
  return numbers
}

function encode(number) {
  let [bits, text] = [2 * Math.abs(number) + Number(number < 0), '']
  for (; bits >= 32; bits >>= 5) text += DIGITS[32 | (bits & 31)]
  return text + DIGITS[bits]
}

/**
 * Returns a map that has a position only where a line of the code or of its source starts. `addedLines`
 * is the number of lines that have been inserted before the code since esbuild created the map.
 */
export function reduceToLines(map, addedLines) {
  const { sources, mappings } = JSON.parse(map)
  // A segment has the changes of the code's column, and of the source's file, line and column.
  const changes = [0, 0, 0, 0]
  const lines = mappings.split(';').map((line) => {
    const kept = []
    changes[0] = 0
    for (const segment of line.split(',').filter(Boolean)) {
      const numbers = decode(segment)
      for (let at = 0; at < changes.length; at++) changes[at] += numbers[at] ?? 0
      if (kept.length > 0 && changes[1] === 0 && changes[2] === 0) continue
      kept.push(changes.map(encode).join(''))
      changes.fill(0)
    }
    return kept.join(',')
  })
  const reduced = ';'.repeat(addedLines) + lines.join(';')
  return JSON.stringify({ version: 3, sources, names: [], mappings: reduced })
}
