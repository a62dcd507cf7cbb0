import t from 'tap'
import { FrameReader, FrameWriter } from '../../../../lib/entities/stores/memory/frame.js'
import { LinkCodec } from '../../../../lib/entities/stores/memory/link-codec.js'
import {
  type Envelope,
  decodeEnvelope,
  encodeEnvelope,
} from '../../../../lib/entities/stores/memory/message-codec.js'
import type { Body } from '../../../../lib/entities/stores/replication/index.js'

const BODIES: Body[] = [
  { type: 'confirm', sequence: 17, mismatches: [] },
  {
    type: 'batch',
    sequence: 17,
    entries: [
      { kind: 'put', slot: 1, key: 'é"]}}', row: { etag: 'e', data: 'ü', wakeAt: 5 } },
      { kind: 'check', slot: 2, key: 'k' },
      { kind: 'clear', slot: 3 },
    ],
  },
  { type: 'confirm', sequence: 0, mismatches: [0, 2] },
  { type: 'report', copied: [1] },
]

function envelopeOf(
  body: Body,
  { from = 'a"é 1f 1', to = 'b 2f 1', viewId = 'v', viewNumber = 1, isIdle = false } = {},
): Envelope {
  return { from, to, message: { viewId, viewNumber, body }, isIdle }
}

function read(decode: (reader: FrameReader) => Envelope, frame: Uint8Array): string {
  try {
    return JSON.stringify(decode(new FrameReader(Uint8Array.from(frame), 8)))
  } catch {
    return 'malformed'
  }
}

t.test('the codec of a link agrees with the general codec when any field changes', async (t) => {
  const codec = new LinkCodec()
  const changes = [
    { from: 'a 1f 2' },
    { to: 'b 2f 2' },
    { viewId: 'w' },
    { viewNumber: 12 },
    { isIdle: true },
  ]
  const envelopes = BODIES.flatMap((body) =>
    changes.flatMap((change) => [{}, change, change].map((fields) => envelopeOf(body, fields))),
  )
  envelopes.push({ from: 'a 1f 1' })
  const frames = envelopes.map(encodeEnvelope)
  t.same(
    envelopes.map((one) => codec.encode(one)),
    frames,
  )
  t.same(
    frames.map((frame) => read(codec.decode, frame)),
    frames.map((frame) => read(decodeEnvelope, frame)),
  )
})

t.test('the codec of a link agrees with the general codec about every damaged byte', async (t) => {
  const disagreements = BODIES.flatMap((body) => {
    const intact = encodeEnvelope(envelopeOf(body))
    const damaged = [...intact.keys()].flatMap((at) =>
      Array.from(Buffer.from('09-", ]}\\x'), (byte) => intact.with(at, byte)),
    )
    const codec = new LinkCodec()
    return damaged.filter((frame) => {
      read(codec.decode, intact)
      return read(codec.decode, frame) !== read(decodeEnvelope, frame)
    })
  })
  t.same(disagreements, [])
})

t.test('the codec of a link ignores the fields that a later release adds to a batch', async (t) => {
  const codec = new LinkCodec()
  const plain = encodeEnvelope(envelopeOf({ type: 'batch', sequence: 1, entries: [] }))
  const json = new FrameReader(plain, 8).json.replace(']}}', '],"later":[]}}')
  t.equal(read(codec.decode, plain), read(codec.decode, new FrameWriter().finishJson(json)))
})
