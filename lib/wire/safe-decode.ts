/**
 * Decodes untrusted bytes. Returns undefined if they are malformed or crafted to make decoding
 * slow. Pass false for `nested` if the message's fields contain opaque application data rather than
 * nested messages.
 */
export function safeDecode<T>(
  bytes: Uint8Array,
  decode: (bytes: Uint8Array) => T,
  nested: boolean = true,
): T | undefined {
  if (hasTooManyFields(bytes, nested)) return undefined
  try {
    return decode(bytes)
  } catch {
    return undefined
  }
}

/**
 * Number of fields that a message may contain regardless of its size. One additional field is
 * allowed for every `BYTES_PER_FIELD` bytes of the message.
 */
const BASE_FIELD_ALLOWANCE = 1_000
const BYTES_PER_FIELD = 6
/**
 * The weight of a numeric field when fields are counted against the limit. A length-delimited field
 * has a weight of 1.
 */
const NUMERIC_FIELD_WEIGHT = 0.25

/**
 * Returns true if a protobuf message has far more fields than a legitimate message of the same
 * size. An empty field takes only two bytes but is decoded into an object, so 16 MiB of empty
 * fields would block the process for seconds. If `nested` is true, the fields of directly nested
 * messages are counted too.
 */
function hasTooManyFields(bytes: Uint8Array, nested: boolean): boolean {
  const most = BASE_FIELD_ALLOWANCE + bytes.length / BYTES_PER_FIELD
  let fields = 0
  // Counts the fields in the byte range [from, to) without decoding or copying them.
  const walk = (from: number, to: number, isOuter: boolean): void => {
    let at = from
    const varint = (): number => {
      let value = 0
      for (let shift = 0; at < to; shift += 7) {
        const byte = bytes[at++]
        if (shift < 28) value += (byte & 127) * 2 ** shift
        if (byte < 128) break
      }
      return value
    }
    while (at < to && fields <= most) {
      const type = varint() & 7
      // Numeric fields have a lower weight, because decoding them allocates no objects and some
      // legitimate messages contain many of them.
      fields += type === 2 ? 1 : NUMERIC_FIELD_WEIGHT
      if (type === 0) varint()
      else if (type === 1) at += 8
      else if (type === 5) at += 4
      else if (type === 2) {
        const length = varint()
        if (isOuter) walk(at, Math.min(to, at + length), false)
        at += length
      } else return
    }
  }
  walk(0, bytes.length, nested)
  return fields > most
}
