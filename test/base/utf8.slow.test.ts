import t from 'tap'
import { utf8Length, utf8Read, utf8Valid, utf8Write } from '../../lib/base/utf8.js'
import { fc } from '../support/fast-check.js'

const anyText = fc.oneof(
  fc.string(),
  fc.string({ unit: 'binary' }),
  fc.array(fc.integer({ min: 0, max: 0xffff })).map((units) => String.fromCharCode(...units)),
)

t.test('UTF-8 encoding matches TextEncoder, and lone surrogates are rejected', async (t) => {
  await fc.assert(
    fc.property(anyText, (text) => {
      const length = utf8Length(text)
      if (!text.isWellFormed()) return length === -1
      const expected = new TextEncoder().encode(text)
      const out = new Uint8Array(expected.length + 2)
      const end = utf8Write(text, out, 1)
      t.same(out.subarray(1, end), expected)
      return length === expected.length && utf8Read(out, 1, length) === text
    }),
    { numRuns: 2_000 },
  )
})

t.test('UTF-8 validation agrees with TextDecoder', async () => {
  const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
  const isValid = (bytes: Uint8Array): boolean => {
    try {
      strict.decode(bytes)
      return true
    } catch {
      return false
    }
  }
  const near = fc.array(
    fc.constantFrom(0x41, 0x80, 0xbf, 0xc1, 0xc2, 0xe0, 0xa0, 0xed, 0xf0, 0x90, 0xf4, 0xf5),
  )
  const anyBytes = fc.oneof(
    fc.uint8Array(),
    near.map((bytes) => Uint8Array.from(bytes)),
  )
  await fc.assert(
    fc.property(anyBytes, (bytes) => utf8Valid(bytes, 0, bytes.length) === isValid(bytes)),
    { numRuns: 5_000 },
  )
})
