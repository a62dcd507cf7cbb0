import { gyre } from '#proto/gyre'
import t from 'tap'
import type { SeenPacket } from '../../../lib/cluster/index.js'
import { LEFT, wordOf } from '../../../lib/membership/core/index.js'
import { digestOf, encodeUserPacket } from '../../../lib/wire/index.js'
import { simulate } from '../../../sim/index.js'

// These tests cover watchPackets(), which decodes datagrams for display.

t.test('every kind of datagram is decoded into a readable summary', async (t) => {
  const id = Buffer.from('b')
  const news = [{ member: 'b', state: 'left', incarnation: 7 }]
  const updates = [{ id, word: wordOf(7, LEFT) }]
  const read = (packet: gyre.Packet.$Properties): object => {
    return digestOf(gyre.Packet.encode({ ...packet, updates }).finish())
  }
  t.same(read({ ping: { sequence: 3, target: id } }), {
    kind: 'ping',
    target: 'b',
    sequence: 3,
    news,
  })
  t.same(read({ pingReq: { sequence: 3, target: id, budgetMs: 9 } }), {
    kind: 'ping-req',
    target: 'b',
    sequence: 3,
    news,
  })
  t.same(read({ ack: { sequence: 3 } }), { kind: 'ack', sequence: 3, news })
  t.same(read({ nack: { sequence: 3 } }), { kind: 'nack', sequence: 3, news })
  t.same(read({}), { kind: 'gossip', news })
  t.same(digestOf(Buffer.from('noise')), { kind: 'broken', news: [] })
  const body = Buffer.from('x')
  const owner = { owner: 'b', run: 1, since: 0, upto: 0, facts: [] }
  for (const [message, about] of [
    [encodeUserPacket({ datagram: { topic: 'hint', body } }), 'topic hint'],
    [
      encodeUserPacket({ ring: { name: 'jobs', message: { kind: 'ready', move: 1 } } }),
      'ring jobs: ready',
    ],
    [
      encodeUserPacket({ broadcasts: [{ origin: 'b', run: 1, sequence: 1, topic: 'a', body }] }),
      'broadcasts',
    ],
    [encodeUserPacket({ facts: [owner] }), 'state'],
    [encodeUserPacket({ stateLow: 1 }), 'shared state hash'],
    [Buffer.from('noise'), 'malformed payload'],
  ] as const) {
    t.same(read({ message }), { kind: 'message', about, news })
  }
})

t.test('watchPackets() reports sent and received datagrams, up to a rate limit', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const [a, b] = await world.joinAll()
    const seen: SeenPacket[] = []
    const faults: string[] = []
    a.on('fault', ({ message }) => faults.push(message))
    const end = a.watchPackets((packet) => seen.push(packet))
    const endBad = a.watchPackets(() => {
      throw new Error('a bug')
    })
    await world.sleep(3_000)
    const pings = seen.filter(({ kind }) => kind === 'ping')
    t.ok(
      pings.some(({ sent, target, peer }) => sent && target === b.id && peer === b.self.endpoint),
    )
    t.ok(pings.some(({ sent, target }) => !sent && target === a.id))
    t.match(faults[0], /a packet listener threw: a bug/)
    endBad()
    b.handle('hint', () => {})
    seen.length = 0
    for (let i = 0; i < 500; i++) void a.send(b.id, 'hint', Buffer.from('x'), { reliable: false })
    await world.sleep(3_000)
    t.ok(seen.length > 100 && seen.length < 320, `${seen.length} datagrams are reported`)
    t.ok(
      seen.reduce((sum, { skipped }) => sum + skipped, 0) >= 400,
      'the skipped datagrams are counted',
    )
    end()
    const { length } = seen
    await world.sleep(3_000)
    t.equal(seen.length, length)
  })
})
