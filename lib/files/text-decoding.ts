// Turns the bytes of users' files into text. A file is UTF-8, unless its byte order mark declares UTF-16, which the
// `>` of PowerShell 5 writes.
import { createRequire } from 'node:module'
import { TextDecoder } from 'node:util'
import type * as Encoding from '@exodus/bytes/encoding-lite.js'

/** Most processes read no file, so the package is loaded on first use. See build/inline-packages.js. */
const encoding = (): typeof Encoding =>
  createRequire(import.meta.url)('@exodus/bytes/encoding-lite.js')

/**
 * Decodes a file that may contain comments, and ends every line with a line feed. Invalid bytes are harmless in a
 * comment, so they become U+FFFD, and the caller must reject a value that contains that character.
 */
export function decodeText(bytes: Uint8Array): string {
  return encoding().legacyHookDecode(bytes).replaceAll(/\r\n?/g, '\n')
}

/**
 * Decodes a file whose whole text is a value, and which may therefore contain a real U+FFFD.
 * @throws RangeError with the line of the invalid bytes
 */
export function decodeExactText(bytes: Uint8Array): string {
  try {
    return exactDecoderFor(bytes).decode(bytes)
  } catch (cause) {
    const line = decodeText(bytes).split('\ufffd', 1)[0].split('\n').length
    throw new RangeError(`line ${line} contains invalid bytes; save the file as UTF-8`, { cause })
  }
}

/** Returns a decoder that rejects invalid bytes, for a file that starts with the given bytes. */
export function exactDecoderFor(start: Uint8Array): TextDecoder {
  return new TextDecoder(encoding().getBOMEncoding(start) ?? 'utf-8', { fatal: true })
}
