/**
 * UTF-8 helpers for platform-independent code, which cannot use `TextEncoder` or `Buffer`. The
 * helpers write and compare strings in place to avoid allocations.
 */

/**
 * Returns the length of `text` in UTF-8 bytes, or −1 if it contains a lone surrogate, which cannot
 * be encoded.
 */
export function utf8Length(text: string): number {
  let bytes = 0
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i)
    if (unit < 0x80) bytes += 1
    else if (unit < 0x800) bytes += 2
    else if (unit < 0xd800 || unit > 0xdfff) bytes += 3
    else if (isSurrogatePair(text, i)) {
      bytes += 4
      i++
    } else return -1
  }
  return bytes
}

/**
 * Encodes well-formed `text` into `out` at offset `at`. Returns the offset after the last byte
 * written.
 */
export function utf8Write(text: string, out: Uint8Array, at: number): number {
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i)
    if (unit < 0x80) out[at++] = unit
    else if (unit < 0x800) {
      out[at++] = 0xc0 | (unit >> 6)
      out[at++] = 0x80 | (unit & 0x3f)
    } else if (unit < 0xd800 || unit > 0xdfff) {
      out[at++] = 0xe0 | (unit >> 12)
      out[at++] = 0x80 | ((unit >> 6) & 0x3f)
      out[at++] = 0x80 | (unit & 0x3f)
    } else {
      const point = 0x10000 + ((unit & 0x3ff) << 10) + (text.charCodeAt(++i) & 0x3ff)
      out[at++] = 0xf0 | (point >> 18)
      out[at++] = 0x80 | ((point >> 12) & 0x3f)
      out[at++] = 0x80 | ((point >> 6) & 0x3f)
      out[at++] = 0x80 | (point & 0x3f)
    }
  }
  return at
}

/** Encodes well-formed `text` into a new byte array. */
export function utf8Bytes(text: string): Uint8Array {
  const bytes = new Uint8Array(utf8Length(text))
  utf8Write(text, bytes, 0)
  return bytes
}

/** Decodes UTF-8 bytes, which must already have been checked with `utf8Valid`. */
export function utf8Read(bytes: Uint8Array, offset: number, length: number): string {
  const units: number[] = []
  const end = offset + length
  for (let at = offset; at < end;) {
    const lead = bytes[at]
    const extra = continuationBytes(lead)
    let point = extra === 0 ? lead : lead & (0x3f >> extra)
    for (let i = 1; i <= extra; i++) point = (point << 6) | (bytes[at + i] & 0x3f)
    at += extra + 1
    if (point < 0x10000) units.push(point)
    else units.push(0xd7c0 + (point >> 10), 0xdc00 + (point & 0x3ff))
  }
  return String.fromCharCode(...units)
}

/**
 * Returns true if the bytes are well-formed UTF-8, with no overlong encodings, surrogates or code
 * points above U+10FFFF.
 */
export function utf8Valid(bytes: Uint8Array, offset: number, length: number): boolean {
  const end = offset + length
  for (let at = offset; at < end;) {
    const lead = bytes[at]
    if (lead < 0x80) {
      at++
      continue
    }
    const extra = continuationBytes(lead)
    if (extra === 0 || at + extra >= end) return false
    let point = lead & (0x3f >> extra)
    for (let i = 1; i <= extra; i++) {
      const next = bytes[at + i]
      if ((next & 0xc0) !== 0x80) return false
      point = (point << 6) | (next & 0x3f)
    }
    if (point < MIN_CODE_POINT[extra] || point > 0x10ffff || (point >= 0xd800 && point <= 0xdfff))
      return false
    at += extra + 1
  }
  return true
}

/**
 * Returns true if the bytes are the UTF-8 encoding of `text`. It does not allocate if `text` is
 * ASCII.
 */
export function utf8Equals(
  text: string,
  bytes: Uint8Array,
  offset: number,
  length: number,
): boolean {
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i)
    if (unit >= 0x80) return utf8Read(bytes, offset, length) === text
    if (i >= length || bytes[offset + i] !== unit) return false
  }
  return text.length === length
}

/**
 * The smallest code point that needs 0, 1, 2 or 3 continuation bytes. This table is used to detect
 * overlong encodings.
 */
const MIN_CODE_POINT = [0, 0x80, 0x800, 0x10000]

/**
 * Returns the number of continuation bytes that follow a lead byte, or 0 if the byte is ASCII or
 * invalid.
 */
function continuationBytes(lead: number): number {
  if (lead < 0xc2) return 0
  if (lead < 0xe0) return 1
  if (lead < 0xf0) return 2
  return lead < 0xf5 ? 3 : 0
}

function isSurrogatePair(text: string, at: number): boolean {
  const next = text.charCodeAt(at + 1)
  return text.charCodeAt(at) < 0xdc00 && next >= 0xdc00 && next <= 0xdfff
}

/** Returns true if the `length` bytes at `offset` are equal to `known`. */
export function sameBytes(
  known: Uint8Array,
  bytes: Uint8Array,
  offset: number,
  length: number,
): boolean {
  if (known.length !== length) return false
  for (let i = 0; i < length; i++) if (known[i] !== bytes[offset + i]) return false
  return true
}
