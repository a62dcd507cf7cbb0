import { gyre } from '#proto/gyre'
import t from 'tap'
import type { Membership } from '../../../../lib/membership/core/membership/membership.js'
import type { Cluster } from '../../../../lib/cluster/index.js'
import * as core from '../../../../lib/membership/core/index.js'
import { SigningIdentity, newIdentity } from '../../../../lib/network/encryption/index.js'
import { simulate } from '../../../../sim/index.js'
import { alive, claim, CLUSTER, endpointOfName, packet, Rig } from '../rig.js'

const { ALIVE, FAULTY, LEFT, SUSPECT, ABSENT } = core
const NAMES = ['a', 'b', 'c', 'd']

/** Creates engines that have signing identities and already know about each other. */
function signed(names: readonly string[] = NAMES): Map<string, Rig> {
  const rigs = new Map(
    names.map((id) => {
      const identity = new SigningIdentity({ secret: newIdentity() })
      return [id, new Rig({ id, endpoint: endpointOfName(id), incarnation: 10, identity }).start()]
    }),
  )
  for (const rig of rigs.values()) {
    rig.node.learn(
      0,
      [...rigs.values()].map(({ node }) => node.record),
    )
  }
  return rigs
}

/** Returns the latest update that the node has sent about the given member. */
function toldOf(rig: Rig, id: string): gyre.Update.$Properties | undefined {
  const updates = rig.sent.flatMap(({ packet: { updates: all } }) => all)
  return updates.findLast((update) => Buffer.from(update.id ?? []).toString() === id)
}

const hear = (rig: Rig, from: string, ...updates: gyre.Update.$Properties[]): void => {
  const bytes = packet(from, { updates })
  rig.deadline = rig.node.receive(rig.now, endpointOfName(from), bytes, bytes.length)
}

t.test('the signed record of a joining member is accepted and gossiped', async (t) => {
  const [a, b] = signed(['a', 'b']).values()
  t.equal(a.standing('b'), ALIVE)
  b.node.setMeta(0, Buffer.from('new'))
  b.runTo(500)
  const told = toldOf(b, 'b')
  t.equal(told?.proof?.length, 96)
  hear(a, 'b', told!)
  t.equal(Buffer.from(a.node.table.meta(a.node.table.findId('b'))).toString(), 'new')
  a.runTo(500)
  t.same(toldOf(a, 'b')?.proof, told?.proof)
  t.equal(a.node.counters.refusedSignature, 0)
})

t.test('other members cannot invent, move, revive or remove a member', async (t) => {
  const [a] = signed().values()
  const refused = (what: string, update: gyre.Update.$Properties): void => {
    const before = a.node.counters.refusedSignature
    hear(a, 'c', update)
    t.equal(a.node.counters.refusedSignature, before + 1, what)
  }
  const other = new SigningIdentity({ secret: newIdentity() })
  refused('a stranger without a proof', alive('z', 10))
  refused('with half a proof', { ...alive('z', 10), proof: new Uint8Array(50) })
  refused('with a proof that is none', { ...alive('z', 10), proof: new Uint8Array(96).fill(7) })
  refused('a new address', { ...alive('b', 11), endpoint: Uint8Array.of(6, 6, 6, 6, 1, 1) })
  refused('a rival of the same life', {
    ...alive('b', 10),
    endpoint: Uint8Array.of(6, 6, 6, 6, 1, 1),
  })
  refused('a leave', claim('b', 10, LEFT))
  refused('our own rival', { ...alive('a', 99), endpoint: Uint8Array.of(6, 6, 6, 6, 1, 1) })
  refused('an accusation of a life that never was', claim('b', 4_000, FAULTY))
  refused('such an accusation of ourselves', claim('a', 4_000, SUSPECT, 4))
  t.equal(a.incarnation('a'), 10, 'so a peer cannot use up our incarnations')
  t.equal(a.supersededBy, undefined)
  t.equal(a.standing('b'), ALIVE)
  t.equal(a.standing('z'), ABSENT)
  // The forger uses a different key for an id that is already known.
  const forger = new Rig({
    id: 'b',
    endpoint: endpointOfName('c'),
    incarnation: 50,
    identity: other,
  })
  const { word, id, endpoint, proof } = forger.node.record
  refused('a record signed by another key', { word, id, endpoint, proof })
  // Accusations are the only updates that a member may make about another member.
  hear(a, 'c', claim('b', 10, SUSPECT, 4))
  t.equal(a.standing('b'), SUSPECT)
  hear(a, 'c', claim('a', 10, SUSPECT, 4))
  t.ok(a.incarnation('a') > 10, 'the accusation is refuted')
  hear(a, 'c', claim('y', 10, SUSPECT, 4))
  t.equal(a.standing('y'), ABSENT)
})

t.test(
  'a restarted member learns its earlier, higher incarnation from its own signed record',
  async (t) => {
    const identity = new SigningIdentity({ secret: newIdentity() })
    const run = (incarnation: number): Rig => {
      return new Rig({ id: 'b', endpoint: endpointOfName('b'), incarnation, identity }).start()
    }
    const [a] = signed(['a']).values()
    a.node.learn(0, [run(5_000).node.record])
    hear(a, 'c', claim('b', 5_000, FAULTY))
    t.equal(a.standing('b'), FAULTY)
    const again = run(20)
    hear(again, 'a', claim('b', 5_000, FAULTY))
    t.equal(again.incarnation('b'), 20, 'an unsigned incarnation changes nothing')
    // Start a sync, as the reconnector does for faulty members.
    const answer = again.node.syncAnswer(0, a.node.syncOffer(false))
    again.node.syncFinish(0, a.node.syncClose(0, answer))
    t.equal(again.incarnation('b'), 5_001)
    a.node.learn(0, [again.node.record])
    t.equal(a.standing('b'), ALIVE)
  },
)

t.test('the signature of a stale update is not verified again', async (t) => {
  const [a] = signed().values()
  const b = a.node.table.findId('b')
  const endpoint = new Uint8Array(a.node.table.endpointLength(b))
  a.node.table.copyEndpoint(b, endpoint, 0)
  hear(a, 'c', alive('b', 10), { ...alive('b', 3), endpoint: Uint8Array.of(6, 6, 6, 6, 1, 1) })
  t.equal(a.node.counters.refusedSignature, 0)
})

t.test('a leave is signed, gossiped and synced', async (t) => {
  const [a, b, c] = signed().values()
  b.runTo(500)
  b.node.leave(b.now)
  b.runTo(b.now + 500)
  hear(a, 'b', toldOf(b, 'b')!)
  t.equal(a.standing('b'), LEFT)
  t.equal(a.node.recordOf(a.node.table.findId('b')).proof.length, 96)
  const answer = a.node.syncAnswer(0, c.node.syncOffer(false))
  c.node.syncClose(0, answer)
  t.equal(c.standing('b'), LEFT)
  // The record of a suspect carries the signature that the member made while it was alive.
  hear(a, 'c', claim('d', 10, SUSPECT, 4))
  const late = new Rig({
    id: 'e',
    endpoint: endpointOfName('e'),
    identity: new SigningIdentity({ secret: newIdentity() }),
  })
  late.node.syncClose(0, a.node.syncAnswer(0, late.node.syncOffer(true)))
  t.equal(late.standing('d'), SUSPECT)
  t.equal(late.node.counters.refusedSignature, 0)
})

t.test("a member's signatures are removed together with the member", async (t) => {
  const identities = [0, 1].map(() => new SigningIdentity({ secret: newIdentity() }))
  const protocol = core.protocolOptions('lan', { tombstoneMs: 1_000 })
  const [a, b] = identities.map((identity, i) => {
    const id = NAMES[i]
    return new Rig({
      id,
      endpoint: endpointOfName(id),
      incarnation: 10,
      identity,
      protocol,
    }).start()
  })
  a.node.learn(0, [b.node.record])
  hear(a, 'c', claim('b', 10, FAULTY))
  a.runTo(a.now + 5_000)
  t.equal(a.standing('b'), ABSENT)
})

t.test('the degraded flag is covered by the signature', async (t) => {
  const [a, b] = signed(['a', 'b']).values()
  b.answering = true
  const { membership } = b.node as unknown as { membership: Membership }
  membership.own.setDegraded(true)
  membership.own.bumpIncarnation(b.now, 0)
  b.deadline = b.node.schedule(b.now)
  b.runTo(b.now + 500)
  t.ok(b.node.table.degraded(b.node.self))
  hear(a, 'b', toldOf(b, 'b')!)
  t.ok(a.node.table.degraded(a.node.table.findId('b')))
})

t.test('a joining member without the right identity is rejected with a reason', async (t) => {
  const [a] = signed().values()
  const plain = new Rig({ id: 'p', endpoint: endpointOfName('e') })
  t.equal(a.node.syncAnswer(0, plain.node.syncOffer(true)).refusal, 'BAD_IDENTITY')
  const odd = {
    ...plain.node.syncOffer(true),
    from: { ...plain.node.record, id: new Uint8Array(0) },
  }
  t.equal(
    a.node.syncAnswer(0, odd).refusal,
    '',
    'an invalid record does not cause an identity error',
  )
  const long = { ...plain.node.record, proof: new Uint8Array(97) }
  t.equal(a.node.syncAnswer(0, { ...odd, from: long }).refusal, '')
  const refused = a.node.counters.refusedBounds
  a.node.learn(0, [long])
  t.equal(a.node.counters.refusedBounds, refused + 1)
})

t.test('keys are trusted on first use or checked against a list', async (t) => {
  const [one, two] = [
    new SigningIdentity({ secret: newIdentity() }),
    new SigningIdentity({ secret: newIdentity() }),
  ]
  const [id, text] = [Buffer.from('m'), Buffer.from('a record')]
  const listed = new SigningIdentity({ secret: newIdentity(), trusted: { m: one.publicKey } })
  t.ok(listed.holds(id, one.prove(text), text))
  t.ok(listed.holds(id, one.prove(text), text), 'the cached key verifies the signature too')
  t.notOk(listed.holds(id, two.prove(text), text))
  t.notOk(
    listed.holds(Buffer.from('n'), one.prove(text), text),
    'a member that is not listed is rejected',
  )
  const first = new SigningIdentity({ secret: newIdentity() })
  t.ok(first.holds(id, one.prove(text), text))
  t.notOk(first.holds(id, two.prove(text), text))
  t.notOk(first.holds(id, one.prove(text), Buffer.from('another')))
  for (const secret of ['', 'abc', 7 as never]) {
    t.throws(() => new SigningIdentity({ secret }), { code: 'BAD_OPTION' })
  }
  t.throws(() => new SigningIdentity({ secret: newIdentity(), trusted: { m: 'x' } }), {
    code: 'BAD_OPTION',
    message: /trusted m/,
  })
})

t.test(
  'the list of trusted keys can change, and keys that were seen can be persisted',
  async (t) => {
    const [one, two] = [
      new SigningIdentity({ secret: newIdentity() }),
      new SigningIdentity({ secret: newIdentity() }),
    ]
    const [id, text] = [Buffer.from('m'), Buffer.from('a record')]
    const by = new SigningIdentity({ secret: newIdentity() })
    t.ok(by.holds(id, one.prove(text), text))
    t.ok(
      by.isTrusted('m') && by.isTrusted('n'),
      'without a list, the first key of each member is trusted',
    )
    t.same(by.pins, { m: one.publicKey })
    const later = new SigningIdentity({ secret: newIdentity() })
    later.pin(by.pins)
    t.notOk(later.holds(id, two.prove(text), text))
    t.ok(later.holds(id, one.prove(text), text))
    by.trust({ m: two.publicKey })
    t.notOk(by.isTrusted('m') || by.isTrusted('n'))
    t.notOk(by.holds(id, one.prove(text), text))
    t.ok(by.holds(id, two.prove(text), text) && by.isTrusted('m'))
    t.same(by.pins, {}, 'no keys are pinned while there is a list')
  },
)

t.test('a cluster with signed identities works like any other cluster', async (t) => {
  await simulate({ nodes: 4, network: { loss: 0.05 } }, async (world) => {
    const options = [0, 1, 2, 3].map(() => ({ identity: newIdentity() }))
    const clusters: Cluster[] = []
    for (let i = 0; i < 4; i++) clusters.push(await world.join(i, options[i]))
    const sees = (count: number): boolean =>
      clusters.every(({ members }) => members.length === count)
    await world.until(() => sees(4), 20_000)
    world.stall(2, 3_000)
    await world.sleep(10_000)
    await world.until(() => sees(4), 20_000)
    clusters[1].setMeta(Buffer.from('x'))
    const meta = (): boolean => clusters.every((one) => one.member('node-1')?.meta.length === 1)
    await world.until(meta, 10_000)
    // A process that uses the same id with a different key is rejected.
    await clusters[3].leave()
    clusters.pop()
    await world.until(() => sees(3), 10_000)
    await t.rejects(world.join(3, { identity: newIdentity() }), {
      code: 'JOIN_REFUSED',
      message: /BAD_IDENTITY/,
    })
    clusters.push(await world.join(3, options[3]))
    await world.until(() => sees(4), 20_000)
    t.equal(clusters[0].stats.refusedIncarnation, 0)
  })
})

t.test('an unverified proof does not replace a verified one', async (t) => {
  const [a, b, c] = signed(['a', 'b', 'c']).values()
  b.deadline = b.node.leave(0)
  b.runTo(200)
  const left = toldOf(b, 'b')!
  hear(a, 'b', left)
  t.equal(a.standing('b'), LEFT)
  hear(a, 'c', { ...left, proof: new Uint8Array(96).fill(7) })
  const { proof } = a.node.recordOf(a.node.table.findId('b'))
  t.same(
    [...proof],
    [...left.proof!],
    'the verified proof is kept, so that other members accept the leave',
  )
  t.ok(c)
})

t.test('the metadata limit leaves room for the signature', async (t) => {
  const identity = new SigningIdentity({ secret: newIdentity() })
  const protocol = { ...core.PROFILES.lan, mtuBytes: 1_100 }
  const meta = new Uint8Array(1_000)
  t.doesNotThrow(() => new Rig({ meta, protocol }))
  t.throws(() => new Rig({ meta, protocol, identity }), {
    code: 'BAD_OPTION',
    message: /at most 93/,
  })
})

t.test('a record sent by the heartbeat thread is accepted, and is later superseded', async (t) => {
  for (const identity of [new SigningIdentity({ secret: newIdentity() }), undefined]) {
    const b = new Rig({
      id: 'b',
      endpoint: endpointOfName('b'),
      incarnation: 10,
      identity,
    }).start()
    const a = new Rig({
      identity: identity && new SigningIdentity({ secret: newIdentity() }),
    }).start()
    a.node.learn(0, [b.node.record])
    const index = a.node.table.findId('b')
    const meta = Buffer.from('hangs')
    const own = { cluster: CLUSTER, id: 'b', endpoint: endpointOfName('b'), identity }
    const update = core.encodeAhead({ ...own, incarnation: 12, meta })
    const writer = new core.PacketWriter(1_400)
    const label = core.labelOf(CLUSTER)
    const tell = (mtuBytes: number): void => {
      writer.begin({ label, from: 'b', mtuBytes }, 0, 0)
      writer.ack(7)
      writer.add(update)
      a.node.receive(a.now, endpointOfName('b'), writer.bytes, writer.length)
    }
    tell(20)
    t.equal(a.node.table.meta(index).length, 0, 'metadata that did not fit is omitted')
    tell(1_400)
    t.same(Buffer.from(a.node.table.meta(index)), meta)
    t.equal(a.node.table.degraded(index), true)
    b.node.outbid(b.now, 12)
    t.equal(core.incarnationOf(b.node.table.word(b.node.self)), 13)
    b.node.outbid(b.now, 12)
    t.equal(
      core.incarnationOf(b.node.table.word(b.node.self)),
      13,
      'an incarnation that is already higher is not raised again',
    )
    a.node.learn(a.now, [b.node.record])
    t.same([a.node.table.meta(index).length, a.node.table.degraded(index)], [0, false])
    b.node.leave(b.now)
    b.node.outbid(b.now, 20)
    t.equal(b.node.state, LEFT)
  }
})
