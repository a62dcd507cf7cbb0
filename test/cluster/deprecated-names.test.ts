import t from 'tap'
import * as core from '../../lib/membership/core/index.js'
import { httpOnRing } from '../../lib/adapters/http/index.js'
import { joinCluster } from '../../lib/index.js'
import {
  simulate,
  type Observer,
  type SimTerminal,
  type Terminal,
  type Witness,
} from '../../sim/index.js'

// These tests check that the API names from earlier releases still work.

t.test('the deprecated packet and evidence constants equal their replacements', async (t) => {
  const { GOSSIP, PING, ACK, PING_REQ, NACK, MESSAGE, REFUSED, UNHEARD } = core
  const { gossip, ping, ack, pingReq, nack, message } = core.PACKET
  t.same([GOSSIP, PING, ACK, PING_REQ, NACK, MESSAGE], [gossip, ping, ack, pingReq, nack, message])
  t.same([REFUSED, UNHEARD], [core.EVIDENCE.refused, core.EVIDENCE.unheard])
})

t.test('the protocol option witnesses is an alias for relaysConfirm', async (t) => {
  t.equal(core.protocolOptions('lan').relaysConfirm, true)
  t.equal(core.protocolOptions('lan', { witnesses: false }).relaysConfirm, false)
  t.equal(
    core.protocolOptions('lan', { witnesses: false, relaysConfirm: true }).relaysConfirm,
    true,
  )
  t.throws(() => core.protocolOptions('lan', { witnesses: 1 as never }), /relaysConfirm: expected/)
  const cluster = await joinCluster({ bind: '127.0.0.1:0', protocol: { witnesses: false } })
  t.equal(cluster.protocol.relaysConfirm, false)
  await cluster.leave()
})

t.test('world.runtime() and the terms field of a ring entry still work', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.join(0)
    cluster.ring('jobs', { slots: 16 })
    const [{ rules, terms }] = cluster.self.rings
    t.ok(rules)
    t.equal(terms, rules)
    const { now, after } = world.runtime(0)
    t.type(now, 'function')
    const start = world.runtime(0).now()
    await new Promise<void>((resolve) => void world.runtime(0).after(500, resolve))
    t.equal(Math.round(world.runtime(0).now() - start), 500)
    t.type(after, 'function')
    t.ok(world.runtime(0).random() < 1)
    t.throws(() => world.runtime(1), { code: 'USAGE' })
  })
})

t.test(
  'the deprecated types SimTerminal and Witness are assignable to their replacements',
  async (t) => {
    const old: [SimTerminal?, Witness?] = []
    const now: [Terminal?, Observer?] = old
    t.same(now, old)
  },
)

t.test('a removed option is rejected with the name of its replacement', async (t) => {
  const options = { keyOf: () => '', addressOf: () => '', agent: {} }
  t.throws(() => httpOnRing(null as never, options as never), {
    code: 'BAD_OPTION',
    message:
      'unknown option "agent": use the tls option, which accepts the same options as tls.connect()',
  })
})
