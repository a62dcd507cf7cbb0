/** Matches the escape sequences for colours and styles, for erasing a line, and for hyperlinks. */
// oxlint-disable-next-line no-control-regex
const STYLES = /\u001b(?:\[[\d;:]*[mK]|\]8;[^\u0007\u001b]*(?:\u0007|\u001b\\))/g

/**
 * Removes the formatting that loggers and assertion libraries add for a terminal. Any other control
 * character remains, so the caller must still escape the text.
 */
export function plainText(text: string): string {
  return text.replaceAll(STYLES, '').replaceAll('\t', '  ').replaceAll(/\r$/gm, '')
}
