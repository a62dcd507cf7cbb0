import * as core from '../../../../lib/membership/core/index.js'

import { dead, alive, bytesOfName, claim, endpointOfName, packet, Rig } from '../rig.js'
import t from 'tap'

const { ABSENT, ALIVE, FAULTY, LEFT, SUSPECT } = core

function permutations<T>(items: readonly T[]): T[][] {
  if (items.length === 0) return [[]]
  return items.flatMap((item, i) =>
    permutations(items.toSpliced(i, 1)).map((rest) => [item].concat(rest)),
  )
}

t.test('merging updates', async (t) => {
  t.test('only a complete alive record adds a new member', async (t) => {
    const rig = new Rig().start()
    rig.receive('b', { updates: [...dead('x', 5), claim('y', 5, SUSPECT)] })
    t.equal(rig.standing('x'), ABSENT)
    t.equal(rig.standing('y'), ABSENT)
    rig.receive('b', { updates: [alive('x', 5, 'role=web')] })
    t.equal(rig.standing('x'), ALIVE)
    t.same(rig.changes, [{ id: 'x', from: ABSENT, to: ALIVE }])
    const { table } = rig.node
    t.equal(Buffer.from(table.meta(table.findId('x'))).toString(), 'role=web')
    t.equal(table.endpoint(table.findId('x')), endpointOfName('x'))
  })

  t.test('the greater incarnation and state win, regardless of arrival order', async (t) => {
    const updates = [
      alive('b', 11),
      claim('b', 11, SUSPECT, 5),
      claim('b', 12, SUSPECT, 5),
      claim('b', 12, FAULTY, 5),
      alive('b', 13),
    ]
    const orders = permutations(updates)
    t.equal(orders.length, 120)
    const hashes = new Set<string>()
    for (const order of orders) {
      const rig = new Rig().start('b')
      for (const update of order) rig.receive('c', { updates: [update] })
      hashes.add(`${rig.node.viewLow} ${rig.node.viewHigh} ${rig.standing('b')}`)
    }
    t.equal(hashes.size, 1)
  })

  t.test(
    'each change is reported once, and updates that change nothing are not reported',
    async (t) => {
      const rig = new Rig().start('b')
      const script = [alive('b', 10), claim('b', 10, SUSPECT, 5), claim('b', 10, SUSPECT, 5)]
      rig.receive('c', {
        updates: [...script, alive('b', 11), claim('b', 11, LEFT), alive('b', 9)],
      })
      t.same(rig.changes, [
        { id: 'b', from: ALIVE, to: SUSPECT },
        { id: 'b', from: SUSPECT, to: ALIVE },
        { id: 'b', from: ALIVE, to: LEFT },
      ])
    },
  )

  t.test('a new incarnation updates the endpoint and metadata', async (t) => {
    const rig = new Rig().start('b')
    const moved = { ...alive('b', 11, 'new'), endpoint: bytesOfName('k') }
    rig.receive('c', { updates: [moved] })
    const index = rig.node.table.findId('b')
    t.equal(rig.node.table.endpoint(index), endpointOfName('k'))
    t.same(rig.changes, [{ id: 'b', from: ALIVE, to: ALIVE }])
    rig.receive('c', { updates: [{ ...alive('b', 11), endpoint: bytesOfName('z') }] })
    t.equal(
      rig.node.table.endpoint(index),
      endpointOfName('z'),
      'the greater endpoint wins at the same incarnation',
    )
    rig.receive('c', { updates: [{ ...alive('b', 11), endpoint: bytesOfName('k') }] })
    rig.receive('c', { updates: [{ ...alive('b', 10), endpoint: bytesOfName('y') }] })
    t.equal(rig.node.table.endpoint(index), endpointOfName('z'))
  })

  t.test(
    'an address is applied even if an accusation of the same incarnation arrived first',
    async (t) => {
      const rig = new Rig().start('b')
      rig.receive('c', { updates: [claim('b', 11, SUSPECT, 5)] })
      const index = rig.node.table.findId('b')
      t.equal(rig.node.table.endpoint(index), endpointOfName('b'))
      rig.receive('c', { updates: [{ ...alive('b', 11, 'new'), endpoint: bytesOfName('k') }] })
      t.equal(rig.standing('b'), SUSPECT)
      t.equal(rig.node.table.endpoint(index), endpointOfName('k'))
      t.equal(rig.node.table.meta(index).length, 3)
    },
  )

  t.test(
    'an incarnation more than a day ahead of our clock is rejected without affecting other updates',
    async (t) => {
      const rig = new Rig().start('b', 'c')
      const ceiling = 100 + 86_400
      rig.receive('d', { updates: [claim('b', ceiling, FAULTY), ...dead('c', ceiling - 1)] })
      t.equal(rig.standing('b'), ALIVE)
      t.equal(rig.standing('c'), FAULTY)
      t.equal(rig.node.counters.refusedIncarnation, 1)
    },
  )

  t.test('a full table rejects new members and counts them', async (t) => {
    const protocol = core.protocolOptions('lan', { membersMax: 2 })
    const rig = new Rig({ protocol }).start('b')
    rig.receive('b', { updates: [alive('c', 5)] })
    t.equal(rig.standing('c'), ABSENT)
    t.equal(rig.node.counters.refusedFull, 1)
    rig.receive('b', { updates: [claim('b', 10, LEFT), alive('c', 5)] })
    t.equal(rig.standing('c'), ALIVE, 'a tombstone is evicted to make room')
    t.equal(rig.standing('b'), ABSENT)
  })
})

t.test('refuting accusations', async (t) => {
  t.test('an accusation against us immediately raises our incarnation above it', async (t) => {
    for (const state of [SUSPECT, FAULTY, LEFT] as const) {
      const rig = new Rig().start('b', 'c', 'd')
      rig.receive('b', { updates: [claim('a', 120, state, 5)] })
      t.equal(rig.standing('a'), ALIVE)
      t.equal(rig.incarnation('a'), 121)
      rig.runTo(rig.now)
      const [{ packet }] = rig.take()
      t.same(packet.updates[0].word, 121 << 2, 'the refutation is the first update in the packet')
      rig.runTo(600)
      t.equal(rig.node.counters.refutations, 1)
    }
  })

  t.test('a refutation worsens our local health score', async (t) => {
    const rig = new Rig().start('b')
    rig.receive('b', { updates: [claim('a', 100, SUSPECT, 5)] })
    rig.runTo(rig.now)
    t.equal(rig.node.health, 1)
  })

  t.test('an accusation of an older incarnation is ignored', async (t) => {
    const rig = new Rig().start('b')
    rig.receive('b', { updates: [claim('a', 99, FAULTY, 5), alive('a', 100)] })
    t.equal(rig.incarnation('a'), 100)
  })

  t.test('the higher incarnation of an earlier process at our address is superseded', async (t) => {
    const rig = new Rig().start('b')
    rig.receive('b', { updates: [alive('a', 500)] })
    t.equal(rig.incarnation('a'), 501)
    t.equal(rig.supersededBy, undefined)
  })

  const rivalled = (): Rig => {
    const rig = new Rig().start('b')
    rig.take()
    const updates = [{ ...alive('a', 101), endpoint: bytesOfName('x') }, alive('q', 1)]
    // The report arrives twice, but the other process is pinged only once.
    return rig.receive('b', { updates }).receive('b', { updates }).runTo(rig.now)
  }

  t.test(
    'we shut down if another process with our id and a higher incarnation responds to our ping',
    async (t) => {
      const rig = rivalled()
      const asked = rig.take().filter(({ to }) => to === endpointOfName('x'))
      t.match(asked, [{ packet: { ping: { target: Buffer.from('a') } } }])
      t.equal(rig.supersededBy, undefined)
      const sequence = asked[0].packet.ping!.sequence!
      // Neither of these packets counts as a response: an unrelated ack that carries the local member's
      // id, and an echo of the local member's own ping.
      rig.receive('a', { ack: { sequence: sequence ^ 2 } })
      rig.receive('a', { ping: { sequence, target: Buffer.from('a') } })
      t.same([rig.supersededBy, rig.of('ack')], [undefined, []])
      t.equal(rig.node.counters.droppedReflected, 2)
      rig.receive('a', { ack: { sequence } })
      t.equal(rig.supersededBy, endpointOfName('x'))
      t.equal(rig.deadline, Infinity)
      rig.take()
      rig.receive('b', { ping: { sequence: 1, target: Buffer.from('a') } })
      t.equal(rig.node.tick(10_000), Infinity)
      t.equal(rig.sent.length, 0)
      t.notOk(rig.node.started)
    },
  )

  t.test('a member that pings from an unexpected address is sent our record of it', async (t) => {
    const rig = new Rig().start('b').quiet()
    const bytes = packet('b', { ping: { sequence: 7, target: Buffer.from('a') } })
    for (const from of ['b', 'x']) {
      rig.node.receive(rig.now, endpointOfName(from), bytes, bytes.length)
    }
    const [own, elsewhere] = rig.of('ack')
    t.same([own.packet.updates, elsewhere.to], [[], endpointOfName('x')])
    t.match(elsewhere.packet.updates, [{ id: Buffer.from('b'), endpoint: bytesOfName('b') }])
  })

  t.test('a report of an id conflict is overridden if no other process responds', async (t) => {
    const rig = rivalled()
    rig.runTo(rig.now + 10_000)
    t.same([rig.supersededBy, rig.incarnation('a')], [undefined, 102])
    t.equal(rig.of('ping').filter(({ to }) => to === endpointOfName('x')).length, 4)
    // An ack that arrives after the last attempt is ignored.
    rig.receive('a', { ack: { sequence: rig.of('ping')[0].packet.ping!.sequence } })
    t.ok(rig.node.started)
    // The conflict also ends if something else has meanwhile raised the local incarnation above the
    // reported one.
    rig.receive('b', { updates: [{ ...alive('a', 103), endpoint: bytesOfName('x') }] })
    rig.receive('b', { updates: [claim('a', 110, SUSPECT, 5)] })
    rig.runTo(rig.now + 10_000)
    t.equal(rig.incarnation('a'), 111)
  })

  t.test('a ping from another process with our id is acknowledged', async (t) => {
    const rig = new Rig().start('b')
    rig.take()
    rig.receive('a', { ping: { sequence: 7, target: Buffer.from('a') } })
    t.match(rig.of('ack'), [{ packet: { ack: { sequence: 7 }, updates: { length: 0 } } }])
  })

  t.test(
    'if two processes with the same id started in the same second, one supersedes the other',
    async (t) => {
      const rig = new Rig().start('b')
      const rival = (name: string): void =>
        void rig.receive('b', { updates: [{ ...alive('a', 100), endpoint: bytesOfName(name) }] })
      rival('z')
      rig.runTo(rig.now)
      const asked = rig.of('ping').map(({ to }) => to)
      t.ok(
        asked.includes(endpointOfName('z')),
        'the process with the greater endpoint is pinged to check that it runs',
      )
      const high = new Rig({ endpoint: endpointOfName('z') }).start('b')
      high.receive('b', { updates: [{ ...alive('a', 100), endpoint: bytesOfName('a') }] })
      t.equal(high.incarnation('a'), 101)
    },
  )
})

t.test('a flapping member that never returns is removed like any other', async (t) => {
  const protocol = { ...core.PROFILES.lan, tombstoneMs: 60_000 }
  const rig = new Rig({ protocol }).start('b', 'c', 'd', 'e', 'f').quiet()
  for (const incarnation of [10, 11]) {
    rig.receive('b', { updates: [...dead('c', incarnation)] })
    rig.receive('b', { updates: [alive('c', incarnation + 1)] })
  }
  const from = rig.now
  rig.receive('b', { updates: [claim('c', 12, SUSPECT)] })
  const { deadline } = rig.node.inside.suspicions.of(rig.node.table.findId('c'))!
  t.ok(deadline - from >= 8_000, 'the suspicion of a flapping member lasts longer')
  rig.receive('b', { updates: [...dead('c', 12)] })
  rig.runTo(rig.now + 200_000)
  t.equal(rig.standing('c'), ABSENT)
  const plain = { ...core.PROFILES.lan, flapDamping: false }
  const other = new Rig({ protocol: plain }).start('b', 'c')
  other.receive('b', { updates: [...dead('c', 10)] })
  other.receive('b', { updates: [alive('c', 11)] })
  t.equal(other.standing('c'), ALIVE)
})
