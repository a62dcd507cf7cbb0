/**
 * Runs a decoder on bytes from a peer; undefined if they are malformed, or made to be slow to decode.
 * `nested`: whether the message's fields are messages, not bytes of users.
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

/** Parts that a message may always have; beyond that, one for each `BYTES_EACH` bytes. */
const BASE_FIELD_ALLOWANCE = 1_000
const BYTES_PER_FIELD = 6
/** Parts that a number counts as. */
const NUMERIC_FIELD_WEIGHT = 0.25

/**
 * Whether a protobuf message has far more parts than one that a member would send. Empty parts take two bytes
 * each, and become objects when they are decoded: 16 MiB of them would stop the process for seconds. Counts
 * the fields of the message; if it is `nested`, also those of the messages in it.
 */
function hasTooManyFields(bytes: Uint8Array, nested: boolean): boolean {
  const most = BASE_FIELD_ALLOWANCE + bytes.length / BYTES_PER_FIELD
  let fields = 0
  // Each level is read where it stands: [from, to) of the fields inside the outer ones.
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
      // Numbers become no objects: the message for which that counts has many of them.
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
