/**
 * Encodes any string as non-empty text that a database returns unchanged. PostgreSQL rejects NUL,
 * and UTF-8 cannot represent a lone surrogate, so such strings are stored as JSON string literals.
 * Ordinary text is stored as it is, which keeps the data readable.
 */
export function encodeText(text: string): string {
  // A regular expression takes several times as long for a record.
  const isOrdinary = text !== '' && text[0] !== '"' && !text.includes('\0') && text.isWellFormed()
  return isOrdinary ? text : JSON.stringify(text)
}

/** Reverses `encodeText`. */
export function decodeText(stored: string): string {
  return stored.startsWith('"') ? (JSON.parse(stored) as string) : stored
}
