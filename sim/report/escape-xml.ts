/**
 * Matches characters that are invalid in XML, and bidirectional controls that could disguise the
 * surrounding text.
 */
const CONTROLS = /[^\P{Cc}\t\n]|[\p{Cs}\u202a-\u202e\u2066-\u2069\ufffe\uffff]/gu

/** Escapes text for XML or HTML. Control characters are replaced by visible `\uXXXX` sequences. */
export function escapeXml(text: string): string {
  const entities: Record<string, string> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' }
  const plain = text.replaceAll(CONTROLS, (one) => {
    return `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`
  })
  return plain.replaceAll(/[&<>"]/g, (sign) => entities[sign])
}
