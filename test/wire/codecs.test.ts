import { isValidMessage, type RingMessage } from '../../lib/rings/ownership/index.js'

import {
  decodeFactsPage,
  decodeForwarded,
  decodeForwardReply,
  decodeStream,
  encodeForwarded,
  encodeForwardReply,
  encodeStream,
} from '../../lib/wire/index.js'
import { decodeUserPacket, encodeUserPacket } from '../../lib/wire/user-packet-codec.js'
import t from 'tap'
import { gyre } from '#proto/gyre'

t.test('ring messages survive a round trip, and invalid ones are rejected', async (t) => {
  const all: RingMessage[] = [
    { kind: 'claims', claims: [{ holder: 'a', term: 2n ** 62n + 5n, slots: [0, 65_535] }] },
    { kind: 'claims', claims: [{ holder: undefined, term: 1n, slots: [] }] },
    { kind: 'digest', informed: true, asks: false, parts: [1, -2, 3], voters: -4 },
    { kind: 'digest', informed: true, asks: true, parts: [1], voters: 0, termSeconds: 2 ** 32 - 1 },
    { kind: 'prepare', move: 1, slots: [1, 2] },
    { kind: 'prepare', move: 1, slots: [1, 2], term: 2n ** 62n + 5n },
    { kind: 'ready', move: 2 },
    { kind: 'refused', move: 2 },
    {
      kind: 'flip',
      move: 3,
      prepared: 3,
      slots: [4],
      term: 77n,
      remainingMs: Infinity,
      giver: 'a/1',
    },
    { kind: 'flip', move: 3, prepared: 3, slots: [4], term: 77n, remainingMs: 12, giver: '' },
    { kind: 'taken', move: 4 },
    {
      kind: 'ask',
      round: 5,
      wants: [{ term: 1n, slots: [9] }],
      asker: 'a/1',
      giver: 'b/2',
      voters: -7,
    },
    { kind: 'grant', round: 6, slots: [], seen: 2n ** 40n },
    { kind: 'voters', epoch: 1, ids: ['a'], next: ['b'], asks: true, seen: 5n, isPersisted: false },
    { kind: 'propose', epoch: 2, ballot: 6n, next: [] },
    { kind: 'vote', epoch: 2, ballot: 6n, accepted: { ballot: 0n, next: [] }, isPersisted: true },
  ]
  for (const message of all) {
    const bytes = encodeUserPacket({ ring: { name: 'jobs', message } })
    t.same(decodeUserPacket(bytes)?.ring, { name: 'jobs', message }, message.kind)
  }
  const beyond = encodeUserPacket({
    ring: { name: 'jobs', message: { kind: 'prepare', move: 1, slots: [65_536] } },
  })
  t.equal(decodeUserPacket(beyond)?.ring, undefined)
  const empty = encodeUserPacket({ ring: { name: 'jobs', message: { kind: 'ready', move: 0 } } })
  t.equal(decodeUserPacket(empty)?.ring, undefined)
  const wants = [{ term: 1n, slots: [8] }]
  t.notOk(isValidMessage({ kind: 'ask', round: 1, wants, asker: '', giver: '', voters: 0 }, 8))
})

t.test('a message with millions of empty fields is rejected before it is decoded', async (t) => {
  const many = (tag: number, count: number): Buffer => Buffer.alloc(2 * count, Buffer.of(tag, 0))
  // Build a SyncClose (field 3) that contains empty updates (field 1). Its length prefix is a
  // four-byte varint.
  const updates = many((1 << 3) | 2, 4_000_000)
  const length = [0, 7, 14, 21].map((shift, i) => {
    return ((updates.length >> shift) & 127) | (i < 3 ? 128 : 0)
  })
  t.equal(decodeStream(Buffer.concat([Buffer.of((3 << 3) | 2, ...length), updates])), undefined)
  t.same(decodeFactsPage(updates).facts, [])
  const zeros = Buffer.alloc(4_000_000)
  const call = { id: 1, kind: 0, topic: 'x', body: zeros, timeoutMs: 5 }
  t.match(
    decodeStream(encodeStream({ call })),
    { call: { topic: 'x' } },
    "the bytes of a user's message are not counted as fields",
  )
  const asked = { key: 'k', body: zeros, hedged: false }
  t.equal(decodeForwarded(encodeForwarded(asked))?.key, 'k')
  for (const runs of [Array.from({ length: 9 }, () => 'a'), ['a'.repeat(33)]]) {
    t.equal(
      decodeForwarded(encodeForwarded({ ...asked, runs })),
      undefined,
      'too many or overlong run ids are rejected',
    )
  }
})

t.test('the fast path decodes text from any byte array, whatever topic came before', async (t) => {
  const body = Buffer.of(1)
  for (const topic of ['jobs', 'jobs', 'jabs', 'job', 'jobs2', 'jöbs', 'jobs2']) {
    const bytes = encodeStream({ call: { id: 1, kind: 0, topic, body, timeoutMs: 5 } })
    const view = Uint8Array.of(0, ...bytes).subarray(1)
    t.equal((decodeStream(view) as { call: { topic: string } }).call.topic, topic)
  }
  const whole = encodeForwarded({ key: 'key-1', body, hedged: false })
  t.equal(decodeForwarded(whole.subarray(0, 4)), undefined, 'a truncated key is rejected')
  const cut = whole.subarray(0, -1)
  t.equal(decodeForwarded(cut), undefined, 'a truncated body is rejected')
})

t.test('the fast path encodes calls and replies exactly as the generated code does', async (t) => {
  const bodies = [0, 1, 127, 128, 20_000].map((length) => Buffer.alloc(length, 7))
  for (const body of bodies) {
    for (const id of [0, 1, 127, 128, 2 ** 28, 2 ** 32 - 1]) {
      const reply = { id, failure: '', reason: '', body }
      const call = { id, kind: id % 4, topic: 'jobs', body, timeoutMs: 4_999.5 }
      const others = [
        { reply: { ...reply, failure: 'BUSY', reason: 'why' } },
        { call: { ...call, topic: 'Grüße, 🎡', trace: 'x' } },
        { call: { ...call, topic: 'Grüße', timeoutMs: 0 } },
      ]
      for (const message of [{ reply }, { call }, ...others]) {
        const bytes = encodeStream(message)
        const generated = gyre.StreamMessage.encode(message).finish()
        t.ok(
          Buffer.compare(generated, bytes) === 0,
          `${Object.keys(message)[0]} ${id}, ${body.length} bytes`,
        )
        const [[kind, fields]] = Object.entries(gyre.StreamMessage.decode(bytes))
        t.match(Object.entries(decodeStream(bytes) ?? {}), [[kind, { ...fields }]])
      }
    }
    for (const key of ['key-1', '', 'ключ', '\ud800', 7, Buffer.of(1)]) {
      const bytes = encodeForwarded({ key, body, hedged: false })
      const name = typeof key === 'string' ? 'text' : typeof key === 'number' ? 'number' : 'bytes'
      const generated = gyre.Forwarded.encode({ [name]: key, body }).finish()
      t.ok(Buffer.compare(generated, bytes) === 0, `${name} ${key}`)
      const read = key === '\ud800' ? undefined : { key, body, hedged: false, runs: [] }
      t.match(decodeForwarded(bytes), read)
    }
    for (const reply of [{ handled: body }, { refused: 'm1' }]) {
      const bytes = encodeForwardReply(reply)
      t.ok(Buffer.compare(gyre.ForwardReply.encode(reply).finish(), bytes) === 0)
      t.match(decodeForwardReply(bytes), reply)
    }
  }
  const later = Buffer.concat([encodeForwardReply({ handled: bodies[1] }), Buffer.of(120, 1)])
  t.same(decodeForwardReply(later), { handled: bodies[1] }, 'a field of a later release is skipped')
  const whole = encodeStream({ reply: { id: 300, failure: '', reason: '', body: bodies[2] } })
  for (let length = 0; length < whole.length; length++) {
    t.equal(
      decodeStream(whole.subarray(0, length)),
      undefined,
      `a message that is truncated to ${length} bytes is rejected`,
    )
  }
})
