// Text of others, such as ids, made safe for logs, terminals and commands to copy.

/** Characters that end a line, steer a terminal, or turn the direction in which text is read. */
const CONTROL_CHARACTERS = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu

/**
 * Text of which a part may come from others, as one line of a log or a terminal: characters that would
 * change what else is read there are shown by their code.
 */
export function printable(text: string): string {
  return text.replace(CONTROL_CHARACTERS, (character) => {
    return character === '\n'
      ? String.raw`\n`
      : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  })
}

/** Data as one line of JSON: characters that steer a terminal are escaped in it, which changes no value. */
export function jsonLine(data: unknown): string {
  return printable(JSON.stringify(data))
}

/** A word that all shells read as it is. */
const SHELL_SAFE_WORD = /^[\p{L}\p{N}_][\p{L}\p{N}_.:/+=-]*$/u

/** A name of others as one word of a command to copy, for POSIX shells and PowerShell. */
export function shellQuote(name: string): string {
  const shown = printable(name)
  return SHELL_SAFE_WORD.test(shown) ? shown : `'${shown.replaceAll("'", String.raw`'\''`)}'`
}
