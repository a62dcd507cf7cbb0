// These helpers escape untrusted text, such as member ids, for use in logs, terminals and shell
// commands.

/** Matches characters that break a line, control a terminal, or change the text direction. */
const CONTROL_CHARACTERS = /[\p{Cc}\u2028\u2029\p{Bidi_Control}]/gu

/**
 * Escapes control characters, so that untrusted text cannot forge log lines or send escape
 * sequences to a terminal.
 */
export function printable(text: string): string {
  return text.replace(CONTROL_CHARACTERS, (character) => {
    return character === '\n'
      ? String.raw`\n`
      : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  })
}

/**
 * Serialises data as a single line of JSON that is safe to print to a terminal. The additional
 * escaping does not change the parsed value.
 */
export function jsonLine(data: unknown): string {
  return printable(JSON.stringify(data))
}

/** Matches words that need no quoting in any shell. */
const SHELL_SAFE_WORD = /^[\p{L}\p{N}_][\p{L}\p{N}_.:/+=-]*$/u

/**
 * Quotes an untrusted name for use as a single command-line argument. The result is safe to paste
 * into a POSIX shell or PowerShell.
 */
export function shellQuote(name: string): string {
  const shown = printable(name)
  return SHELL_SAFE_WORD.test(shown) ? shown : `'${shown.replaceAll("'", String.raw`'\''`)}'`
}
