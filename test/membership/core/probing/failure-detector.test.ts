import * as core from '../../../../lib/membership/core/index.js'

import {
  MAX_HEALTH,
  healthAfter,
} from '../../../../lib/membership/core/probing/failure-detector.js'
import { RelayedProbePool } from '../../../../lib/membership/core/probing/relayed-probe-pool.js'
import type { MemberIndex } from '../../../../lib/membership/core/view/member-directory.js'
import { World } from '../../../../sim/world/world.js'
import { alive, claim, nameOf, Rig } from '../rig.js'
import t from 'tap'

const { ALIVE, FAULTY, LEFT, SUSPECT } = core

const text = (bytes?: Uint8Array | null): string => Buffer.from(bytes ?? []).toString()

const asIndex = (n: number): MemberIndex => n as MemberIndex

t.test('probing', async (t) => {
  t.test('one member is pinged per period, and each member once per pass', async (t) => {
    const rig = new Rig().start('b', 'c', 'd', 'e')
    const pinged: string[] = []
    for (let period = 0; period < 8; period++) {
      while (rig.of('ping').length === 0) rig.runTo(rig.now + 1)
      const [{ to, packet }] = rig.of('ping')
      pinged.push(nameOf(to))
      rig.receive(nameOf(to), { ack: { sequence: packet.ping?.sequence } })
      rig.take()
    }
    t.same(pinged.slice(0, 4).toSorted(), ['b', 'c', 'd', 'e'])
    t.same(pinged.slice(4).toSorted(), ['b', 'c', 'd', 'e'])
    t.equal(rig.node.counters.probes, 8)
    t.equal(rig.node.counters.probesFailed, 0)
    t.equal(rig.node.health, 0)
  })

  t.test(
    'an unresponsive member is pinged via relays and over TCP, and then suspected',
    async (t) => {
      const rig = new Rig().start('b', 'c', 'd', 'e', 'f')
      while (rig.of('ping').length === 0) rig.runTo(rig.now + 1)
      const [{ to, packet: first }] = rig.of('ping')
      rig.take()
      const target = nameOf(to)
      const pingedAt = rig.now
      rig.runTo(pingedAt + 149)
      t.equal(rig.of('pingReq').length, 0)
      rig.runTo(pingedAt + 150)
      const requests = rig.of('pingReq')
      const relays = new Set(requests.map((sent) => nameOf(sent.to)))
      t.equal(relays.size, 3)
      t.notOk(relays.has(target), 'a relay is never the target')
      t.equal(requests[0].packet.pingReq?.budgetMs, 100)
      t.equal(rig.streamPings[0].sequence >>> 0, first.ping?.sequence)
      rig.runTo(pingedAt + 249)
      t.equal(rig.standing(target), ALIVE)
      rig.runTo(pingedAt + 250)
      t.equal(
        rig.standing(target),
        SUSPECT,
        'the suspicion starts when the budget expires, before the period ends',
      )
      t.equal(rig.node.health, 3, 'three nacks were missing')
      t.same(rig.changes, [{ id: target, from: ALIVE, to: SUSPECT }])
    },
  )

  t.test("a ping-req is also sent to the source address of the relay's pings", async (t) => {
    const rig = new Rig().start('b', 'c')
    const target = Buffer.from('a')
    const asked = (): string[] => {
      rig.take()
      while (rig.of('pingReq').length === 0) rig.runTo(rig.now + 1)
      return rig.of('pingReq').map(({ to }) => to)
    }
    const elsewhere = '10.9.9.9:7946' as core.Endpoint
    const pingsFrom = (at?: core.Endpoint): void => {
      for (const id of ['b', 'c']) rig.receive(id, { ping: { sequence: 1, target } }, at)
    }
    pingsFrom(elsewhere)
    const [advertised, source] = asked()
    t.match(advertised, /^10\.0\.0\.[23]:/)
    t.equal(source, elsewhere)
    pingsFrom()
    t.equal(asked().length, 1, 'only one ping-req is sent once the address is correct again')
  })

  t.test('nacks prevent our local health score from worsening', async (t) => {
    const rig = new Rig().start('b', 'c', 'd', 'e', 'f')
    while (rig.of('pingReq').length < 3) rig.runTo(rig.now + 1)
    const requests = rig.of('pingReq')
    for (const { to, packet } of requests) {
      rig.receive(nameOf(to), { nack: { sequence: packet.pingReq?.sequence } })
    }
    t.equal(rig.node.counters.staleAnswers, 0)
    const [{ to, packet }] = requests
    rig.receive(nameOf(to), { nack: { sequence: packet.pingReq?.sequence } })
    t.equal(rig.node.counters.staleAnswers, 1, 'a second nack from the same relay is stale')
    rig.receive(nameOf(to), { nack: { sequence: 12345 } })
    t.equal(rig.node.counters.staleAnswers, 2, 'a nack for another probe is stale')
    rig.runTo(rig.now + 300)
    t.equal(rig.node.counters.probesFailed, 1)
    t.equal(rig.node.health, 0)
  })

  t.test('an ack via a relay or over TCP prevents a suspicion', async (t) => {
    for (const way of ['relay', 'stream'] as const) {
      const rig = new Rig().start('b', 'c', 'd', 'e', 'f')
      while (rig.of('pingReq').length === 0) rig.runTo(rig.now + 1)
      const [{ to, packet }] = rig.of('pingReq')
      const target = Buffer.from(packet.pingReq?.target as Uint8Array).toString()
      const asked = rig.of('pingReq').map((sent) => nameOf(sent.to))
      const stranger = ['b', 'c', 'd', 'e', 'f'].find((n) => n !== target && !asked.includes(n))
      rig.receive(stranger as string, { ack: { sequence: packet.pingReq?.sequence } })
      t.equal(rig.node.counters.staleAnswers, 1, 'an ack from a relay that was not asked is stale')
      if (way === 'relay') rig.receive(nameOf(to), { ack: { sequence: packet.pingReq?.sequence } })
      else {
        rig.node.streamAck(rig.now, 4711)
        rig.node.streamAck(rig.now, rig.streamPings[0].sequence)
      }
      rig.runTo(rig.now + 290)
      t.equal(rig.standing(target), ALIVE, way)
      t.equal(rig.node.counters.probesRelayed, 1)
      t.equal(rig.node.counters.probesFailed, 0)
    }
  })

  t.test(
    'an ack is accepted only from the pinged member and with the right sequence number',
    async (t) => {
      const rig = new Rig().start('b', 'c', 'd')
      while (rig.of('ping').length === 0) rig.runTo(rig.now + 1)
      const [{ to, packet }] = rig.of('ping')
      const sequence = packet.ping?.sequence as number
      const other = ['b', 'c', 'd'].find((name) => name !== nameOf(to)) as string
      rig.receive(other, { ack: { sequence } })
      rig.receive(nameOf(to), { ack: { sequence: sequence + 1 } })
      rig.receive('z', { ack: { sequence } })
      t.equal(rig.node.counters.staleAnswers, 3)
      rig.receive(nameOf(to), { ack: { sequence } })
      t.equal(rig.node.counters.staleAnswers, 3)
      rig.receive(nameOf(to), { ack: { sequence } })
      t.equal(rig.node.counters.staleAnswers, 4, 'an ack is accepted only once')
    },
  )

  t.test(
    'in a two-member cluster, a failed probe worsens our health score because there are no relays',
    async (t) => {
      const rig = new Rig().start('b')
      rig.runTo(1_000)
      t.equal(rig.of('pingReq').length, 0)
      t.ok(rig.streamPings.length > 0)
      t.equal(rig.standing('b'), SUSPECT)
      t.equal(rig.node.health, 1)
    },
  )

  t.test('a probe does not accuse a target that has refuted in the meantime', async (t) => {
    const rig = new Rig().start('b')
    while (rig.of('ping').length === 0) rig.runTo(rig.now + 1)
    rig.receive('c', { updates: [alive('b', 11)] })
    rig.runTo(rig.now + 480)
    t.equal(rig.standing('b'), ALIVE)
    t.equal(rig.node.counters.probesFailed, 0)
  })
})

t.test('probing in pairs', async (t) => {
  const SECONDS = 30
  /**
   * Measures how many pings per period the whole cluster sends while idle, and checks for false
   * suspicions.
   */
  const pings = (nodes: number, disturb: (world: World) => void = () => {}): number => {
    const world = new World({ nodes })
    world.run(3_000)
    disturb(world)
    world.run(1_000)
    const sent = (): number => {
      return world.running().reduce((sum, i) => sum + world.engine(i).counters.probes, 0)
    }
    const before = sent()
    world.run(SECONDS * 1_000)
    t.equal(world.running().filter((i) => world.engine(i).health > 0).length, 0)
    return (sent() - before) / (2 * SECONDS)
  }

  t.test(
    'one ping tests two members, and one member sits out if their number is odd',
    async (t) => {
      t.ok(Math.abs(pings(8) - 4) < 0.1)
      t.ok(Math.abs(pings(9) - 4) < 0.1)
    },
  )

  t.test('in a three-member cluster, every member pings in every period', async (t) => {
    t.ok(Math.abs(pings(3) - 3) < 0.1)
  })

  t.test(
    'a member pings its partner if the expected ping is late because of clock skew',
    async (t) => {
      const each = pings(8, (world) => {
        for (let i = 0; i < 8; i++) world.stepClock(i, i % 2 === 0 ? i : -i)
      })
      t.ok(each > 5 && each < 8.1, `${each} pings per period`)
    },
  )

  t.test('while any member is suspected, every member pings in every period', async (t) => {
    const world = new World({ nodes: 8 })
    world.run(3_000)
    world.crash(0)
    const suspects = (): boolean => world.standing(1, 0) === SUSPECT
    while (!suspects()) world.run(10)
    world.run(600)
    const before = world.engine(1).counters.probes
    world.run(1_000)
    t.ok(suspects() && world.engine(1).counters.probes - before >= 2)
  })

  /**
   * Starts the last of ten members at `phaseMs` within a period, and crashes it as soon as all
   * members know it. Returns the time from the crash to the first suspicion.
   */
  const suspectedAfterMs = (phaseMs: number, isRestart: boolean): number => {
    const world = new World({ nodes: 10, start: 'empty' })
    const peers = [0, 1, 2, 3, 4, 5, 6, 7, 8]
    for (const peer of isRestart ? [...peers, 9] : peers) world.boot(peer, peer ? 0 : undefined)
    world.run(2_000)
    world.crash(9)
    world.run(5_000 + phaseMs)
    world.boot(9, 0)
    world.runUntil(() => peers.every((peer) => world.standing(peer, 9) === ALIVE), 1_000)
    const crashedAt = world.now
    world.crash(9)
    world.runUntil(() => peers.some((peer) => world.standing(peer, 9) === SUSPECT), 5_000)
    return world.now - crashedAt
  }

  t.test('a member that joins or restarts is probed in its first period', async (t) => {
    const { periodMs, gossipIntervalMs, probeTimeoutMs, relayBudgetMs } = core.PROFILES.lan
    for (const isRestart of [false, true]) {
      const delays = Array.from({ length: 10 }, (_, i) => suspectedAfterMs(50 * i, isRestart))
      const limitMs = periodMs + gossipIntervalMs + probeTimeoutMs + relayBudgetMs
      t.ok(Math.max(...delays) <= limitMs, `${delays.join(', ')} ms`)
    }
  })

  t.test('a new partner is not probed early if it has left, or during a suspicion', async (t) => {
    /** Lets `f` join, and returns whom the ack to the next ping causes to be pinged. */
    const pingedOnAck = (joinsAfterMs: number, ...updates: ReturnType<typeof claim>[]) => {
      const rig = new Rig().start('b', 'c', 'd', 'e').quiet()
      rig.runTo(rig.now + joinsAfterMs).receive('f', { updates: [alive('f', 10)] })
      rig.answering = false
      rig.take()
      while (rig.of('ping').length === 0) rig.runTo(rig.now + 1)
      const [{ to, packet }] = rig.of('ping')
      rig.take()
      rig.receive(nameOf(to), { ack: { sequence: packet.ping?.sequence }, updates })
      return rig.of('ping').map((ping) => nameOf(ping.to))
    }
    const times = [0, 500, 1_000, 1_500, 2_000]
    t.same(
      times.flatMap((ms) => pingedOnAck(ms)),
      ['f'],
      'we are its partner in one of five periods',
    )
    for (const update of [claim('f', 10, LEFT), claim('b', 10, SUSPECT, 8)]) {
      t.same(
        times.flatMap((ms) => pingedOnAck(ms, update)),
        [],
      )
    }
  })
})

t.test('probing while local health worsens', async (t) => {
  t.test(
    'the next probe waits, without spinning, for a probe that outlasts its period',
    async (t) => {
      const rig = new Rig().start('b', 'c', 'd', 'e', 'f')
      while (rig.of('ping').length === 0) rig.runTo(rig.now + 1)
      const pingedAt = rig.now
      const target = nameOf(rig.of('ping')[0].to)
      for (const incarnation of [100, 101, 102, 103]) {
        rig.receive('b', { updates: [claim('a', incarnation, SUSPECT, 5)] })
      }
      rig.runTo(pingedAt + 649)
      t.equal(
        rig.standing(target),
        ALIVE,
        'the probe lasts 150 ms plus five times 100 ms at health 4',
      )
      rig.runTo(pingedAt + 650)
      t.equal(rig.standing(target), SUSPECT)
      t.equal(rig.node.counters.lateTicks, 0)
    },
  )

  t.test('no ping-reqs are sent for a member that leaves during the probe', async (t) => {
    const rig = new Rig().start('b', 'c')
    while (rig.of('ping').length === 0) rig.runTo(rig.now + 1)
    const target = nameOf(rig.of('ping')[0].to)
    rig.receive(target, { updates: [claim(target, 10, LEFT)] })
    rig.runTo(rig.now + 300)
    t.equal(rig.of('pingReq').length, 0)
    t.equal(rig.node.counters.probesFailed, 0)
  })
})

t.test('a slow process', async (t) => {
  t.test('late ticks worsen the health score at most once per period', async (t) => {
    const rig = new Rig().start('b').quiet()
    rig.now = rig.deadline + 30
    rig.deadline = rig.node.tick(rig.now)
    t.equal(rig.node.health, 1)
    t.equal(rig.node.counters.lateTicks, 1)
  })

  t.test('a process that stalled does not accuse members whose acks it missed', async (t) => {
    const rig = new Rig().start('b', 'c')
    while (rig.of('ping').length === 0) rig.runTo(rig.now + 1)
    rig.receive('c', { updates: [claim('b', 10, SUSPECT, 5)] })
    rig.runTo(rig.now + 100)
    const wokenAt = rig.now + 10_000
    rig.now = wokenAt
    rig.deadline = rig.node.tick(wokenAt)
    t.equal(
      rig.standing('b'),
      SUSPECT,
      'an overdue suspicion waits, because a refutation may be queued',
    )
    t.equal(rig.node.counters.probesFailed, 0, 'the probe is dropped')
    rig.receive('b', { updates: [alive('b', 11)] })
    rig.runTo(wokenAt + 600)
    t.equal(rig.standing('b'), ALIVE)
    const unheard = new Rig().start('b', 'c')
    unheard.receive('c', { updates: [claim('b', 10, SUSPECT, 5)] })
    unheard.now = 10_000
    unheard.deadline = unheard.node.tick(10_000)
    unheard.runTo(10_499)
    t.equal(unheard.standing('b'), SUSPECT)
    unheard.runTo(10_500)
    t.equal(unheard.standing('b'), FAULTY, 'the suspicion expires one period later')
  })
})

t.test('adapting to slowness', async (t) => {
  t.test('the ping timeout adapts to measured round-trip times', async (t) => {
    const timeout = (protocol = core.PROFILES.lan): number => {
      const rig = new Rig({ protocol }).start('b', 'c').quiet()
      rig.runTo(rig.now + 60_000).take()
      rig.answering = false
      while (rig.of('ping').length === 0) rig.runTo(rig.now + 1)
      const from = rig.now
      while (rig.of('pingReq').length === 0) rig.runTo(rig.now + 1)
      return rig.now - from
    }
    t.equal(timeout(), 50)
    t.equal(timeout({ ...core.PROFILES.lan, adaptiveTimeout: false }), 150)
  })

  t.test('an event loop delay is treated like a late tick', async (t) => {
    const rig = new Rig().start('b', 'c').quiet()
    rig.node.delayed(rig.now, 15)
    t.equal(rig.node.counters.lateTicks, 0)
    rig.node.delayed(rig.now, 16)
    t.equal(rig.node.counters.lateTicks, 1)
    t.equal(rig.node.health, 1)
    rig.node.stop()
    rig.node.delayed(rig.now, 16)
    t.equal(rig.node.counters.lateTicks, 1)
  })

  t.test(
    'a slow member sets its degraded flag, and clears the flag after it recovers',
    async (t) => {
      const rig = new Rig().start('b', 'c', 'd').quiet()
      rig.answering = false
      const own = (): unknown => {
        const updates = rig.take().flatMap(({ packet }) => packet.updates)
        return updates.filter(({ id }) => text(id) === 'a').map(({ degraded }) => degraded)[0]
      }
      while (rig.node.health < 4) rig.runTo(rig.now + 50)
      rig.runTo(rig.now + 300)
      t.equal(own(), undefined, 'the flag is not set while the member may only be partitioned')
      rig.node.delayed(rig.now, 100)
      rig.runTo(rig.now + 6_000)
      t.equal(own(), true)
      t.ok(rig.node.table.degraded(rig.node.self))
      rig.receive('b', { updates: [alive('b', 11), alive('c', 11), alive('d', 11)] })
      rig.answering = true
      rig.runTo(rig.now + 60_000)
      t.notOk(rig.node.table.degraded(rig.node.self))
      const quiet = { ...core.PROFILES.lan, degradedHealth: 0 }
      const other = new Rig({ protocol: quiet }).start('b', 'c', 'd')
      other.runTo(5_000)
      other.node.delayed(other.now, 100)
      other.runTo(60_000)
      t.ok(other.node.health > 0)
      t.notOk(other.node.table.degraded(other.node.self))
    },
  )

  t.test('the degraded flag of other members is stored', async (t) => {
    const rig = new Rig().start('b')
    rig.receive('b', { updates: [{ ...alive('b', 11), degraded: true }] })
    t.ok(rig.node.table.degraded(rig.node.table.findId('b')))
    rig.receive('b', { updates: [alive('b', 12)] })
    t.notOk(rig.node.table.degraded(rig.node.table.findId('b')))
  })
})

t.test('the local health score stays between 0 and 8', async (t) => {
  t.equal(healthAfter(0, -3), 0)
  t.equal(healthAfter(3, 2), 5)
  t.equal(healthAfter(3, 20), MAX_HEALTH)
})

t.test('relayed probes are limited in number, are acknowledged once, and expire', async (t) => {
  const relays = new RelayedProbePool()
  t.equal(relays.nextDeadline, Infinity)
  t.equal(relays.due(0), undefined)
  t.equal(relays.close(1, asIndex(1)), undefined)
  for (let i = 1; i <= 128; i++) {
    const relayed = relays.open(0)
    if (relayed === undefined) return t.fail('one of the first 128 probes was rejected')
    Object.assign(relayed, { sequence: i, target: asIndex(1), nackAt: i, endsAt: i + 10 })
  }
  t.equal(relays.open(0), undefined, 'a probe beyond the limit is rejected')
  t.equal(relays.nextDeadline, 1)
  t.equal(relays.due(1)?.sequence, 1)
  t.equal(relays.due(1), undefined)
  t.equal(relays.close(5, asIndex(2)), undefined, 'an ack from another member is ignored')
  t.equal(relays.close(5, asIndex(1))?.sequence, 0)
  t.equal(relays.close(5, asIndex(1)), undefined, 'a repeated ack is ignored')
  let nacks = 0
  while (relays.due(1_000) !== undefined) nacks++
  t.equal(nacks, 126)
  t.equal(relays.ended(10), undefined)
  t.equal(relays.ended(11)?.nackAt, Infinity)
  let ends = 1
  while (relays.ended(1_000) !== undefined) ends++
  t.equal(ends, 127)
  t.equal(relays.nextDeadline, Infinity)
  t.equal(relays.due(1_000), undefined)
  t.ok(relays.open(0))
})

t.test('a relay pings a silent target over TCP only if its options use the evidence', async (t) => {
  for (const unheardMult of [0, 2]) {
    const protocol = core.protocolOptions('lan', { evidenceMult: 0, unheardMult })
    const rig = new Rig({ protocol }).start('b', 'c').quiet()
    rig.answering = false
    rig.receive('b', { pingReq: { sequence: 7, target: Buffer.from('c') } })
    while (rig.of('nack').length === 0) rig.runTo(rig.now + 1)
    t.equal(rig.streamPings.length, unheardMult > 0 ? 1 : 0)
  }
})
