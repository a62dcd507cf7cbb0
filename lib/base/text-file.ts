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

/**
 * Decodes a text file that is saved as UTF-8 or UTF-16, with or without a byte order mark. A file
 * without a byte order mark is treated as UTF-16 if either of its first two bytes is zero. Invalid
 * bytes are replaced with U+FFFD.
 */
export function decodeTextFile(bytes: FileBytes): string {
  const [first, second] = [bytes[0], bytes[1]]
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0)
  const isLittleEndian = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0)
  const pairs = bytes.subarray(0, bytes.length & ~1)
  const text = isBigEndian
    ? pairs.swap16().toString('utf16le')
    : bytes.toString(isLittleEndian ? 'utf16le' : 'utf8')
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
