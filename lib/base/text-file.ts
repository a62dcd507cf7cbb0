/**
 * The methods of Node's `Buffer` that `decodeTextFile` needs. They are declared here because
 * lib/base must not depend on Node's types.
 */
interface FileBytes extends ArrayLike<number> {
  subarray(from: number, to: number): FileBytes
  /** Swaps the byte order of each 16-bit unit in place. */
  swap16(): FileBytes
  toString(encoding: 'utf8' | 'utf16le'): string
}

/** A file without a byte order mark is treated as UTF-16 if either of its first two bytes is zero. */
export function encodingOf({
  0: first,
  1: second,
}: ArrayLike<number>): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be'
  return (first === 0xff && second === 0xfe) || (first !== 0 && second === 0) ? 'utf-16le' : 'utf-8'
}

/**
 * Decodes a text file that is saved as UTF-8 or UTF-16, with or without a byte order mark. Invalid
 * bytes are replaced with U+FFFD, because they are harmless in a comment.
 */
export function decodeTextFile(bytes: FileBytes): string {
  const encoding = encodingOf(bytes)
  const pairs = bytes.subarray(0, bytes.length & ~1)
  const text =
    encoding === 'utf-16be'
      ? pairs.swap16().toString('utf16le')
      : bytes.toString(encoding === 'utf-16le' ? 'utf16le' : 'utf8')
  // Strip the byte order mark. Also convert lone carriage returns to newlines, because some editors
  // use them as line endings.
  return text.replace(/^\ufeff/, '').replace(/\r(?!\n)/g, '\n')
}

/**
 * Returns a file's permissions in octal if they grant access to all users or, when `group` is true,
 * to the file's group. Returns undefined if the file is private. It always returns undefined on
 * Windows, where every file reports mode 666 and access is controlled through the folder.
 */
export function permissiveMode(
  { mode }: { readonly mode: number },
  platform: string,
  group: boolean = false,
): string | undefined {
  const isOpen = platform !== 'win32' && (mode & (group ? 0o077 : 0o007)) !== 0
  return isOpen ? (mode & 0o777).toString(8) : undefined
}
