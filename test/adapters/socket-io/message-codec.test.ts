import t from 'tap'
import { decodeMessage, encodeMessage } from '../../../lib/adapters/socket-io/message-codec.js'

const roundTrip = (message: object): unknown => decodeMessage(encodeMessage(message, 1), 1)

t.test('a message keeps its binary values, wherever they are nested', async (t) => {
  const message = { event: 'chat', data: [1, Buffer.from('tea'), { file: Buffer.of(0, 255) }] }
  t.strictSame(roundTrip(message), message)
  t.strictSame(roundTrip({ data: Uint8Array.of(1, 2).buffer }), { data: Buffer.of(1, 2) })
})

t.test('other values are encoded as JSON encodes them', async (t) => {
  const message = { at: new Date(0), missing: undefined, list: [null, 'é'] }
  t.strictSame(roundTrip(message), JSON.parse(JSON.stringify(message)))
})

t.test('a truncated message is rejected', async (t) => {
  const encoded = encodeMessage({ data: Buffer.from('tea') }, 0)
  for (let length = 0; length < encoded.length; length++) {
    t.throws(() => decodeMessage(encoded.subarray(0, length), 0), Error, `${length} bytes`)
  }
})

t.test('a binary value whose path is not in the message is rejected', async (t) => {
  const encoded = encodeMessage({ data: Buffer.from('tea') }, 0)
  encoded.write('"date"', encoded.lastIndexOf('"data"'))
  t.throws(() => decodeMessage(encoded, 0), /a binary value has an invalid path/)
})
