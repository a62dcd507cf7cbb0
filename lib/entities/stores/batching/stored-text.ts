/** Matches an empty string, a leading double quote, a NUL character or a lone surrogate. */
const NEEDS_QUOTES = /^$|^"|[\0\p{Surrogate}]/u

/**
 * Encodes any string as non-empty text that a database returns unchanged. PostgreSQL rejects NUL,
 * and UTF-8 cannot represent a lone surrogate, so such strings are stored as JSON string literals.
 * Ordinary text is stored as it is, which keeps the data readable.
 */
export function encodeText(text: string): string {
  return NEEDS_QUOTES.test(text) ? JSON.stringify(text) : text
}

/** Reverses `encodeText`. */
export function decodeText(stored: string): string {
  return stored.startsWith('"') ? (JSON.parse(stored) as string) : stored
}
