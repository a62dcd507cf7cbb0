import t from 'tap'
import * as core from '../../../../lib/membership/core/index.js'
import { alive, claim, nameOf, Rig, type Sent } from '../rig.js'

// These tests cover how members handle accusations made by other members, and how the accused
// member responds.

const { ALIVE, FAULTY, SUSPECT } = core
/**
 * The default options, under which a member that is reported faulty first gets a chance to refute.
 */
const ASKS = { protocol: core.protocolOptions('lan') }
const to = (sent: readonly Sent[]): string[] => sent.map((one) => nameOf(one.to)).toSorted()

t.test(
  'a member that is reported faulty gets a chance to refute if we did not suspect it',
  async (t) => {
    const rig = new Rig(ASKS).start('b', 'c', 'd').quiet()
    const verdict = { updates: [claim('c', 10, FAULTY)] }
    rig.receive('b', verdict)
    t.equal(rig.standing('c'), SUSPECT)
    const [told, ...others] = rig.take()
    t.same([nameOf(told.to), others.length], ['c', 0], 'only the accused member is notified')
    t.match(told.packet.updates, [{ word: (10 << 2) | SUSPECT }])
    rig.receive('b', { updates: [alive('c', 11)] })
    t.equal(rig.standing('c'), ALIVE)

    t.test(
      'the report is accepted if there is no refutation, and repeats do not move the deadline',
      async (t) => {
        const silent = new Rig(ASKS).start('b', 'c', 'd').quiet()
        const from = silent.now
        silent.receive('b', verdict).runTo(from + 300)
        silent.receive('d', verdict).runTo(from + 549)
        t.equal(silent.standing('c'), SUSPECT)
        silent.runTo(from + 560)
        t.equal(silent.standing('c'), FAULTY)
      },
    )

    t.test(
      'the report is accepted directly if the accusers are known or `challenge` is disabled',
      async (t) => {
        const knowing = new Rig(ASKS).start('b', 'c', 'd').quiet()
        const from = knowing.now
        knowing.receive('b', { updates: [claim('c', 10, SUSPECT, 8)] }).receive('b', verdict)
        knowing.runTo(from + 549)
        t.equal(
          knowing.standing('c'),
          SUSPECT,
          'the member stays suspect until it has had time to refute',
        )
        knowing.receive('b', { updates: [claim('d', 10, SUSPECT, 8)] }).runTo(from + 1_100)
        t.equal(knowing.standing('d'), SUSPECT)
        knowing.receive('b', { updates: [claim('d', 10, FAULTY)] })
        t.equal(knowing.standing('d'), FAULTY)
        const protocol = core.protocolOptions('lan', { challenge: false })
        t.equal(new Rig({ protocol }).start('b', 'c').receive('b', verdict).standing('c'), FAULTY)
      },
    )
  },
)

t.test('a report with evidence is accepted sooner, and the evidence is passed on', async (t) => {
  const [silent, ended] = [8, 16 | core.EVIDENCE.reset]
  const lasts = (verdict: number, ...accusers: readonly number[]): number => {
    const rig = new Rig(ASKS).start('b', 'c', 'd', 'e').quiet()
    const from = rig.now
    for (const accuser of accusers)
      rig.receive('b', { updates: [claim('c', 10, SUSPECT, accuser)] })
    rig.receive('d', { updates: [claim('c', 10, FAULTY, verdict)] })
    while (rig.standing('c') === SUSPECT) rig.runTo(rig.now + 10)
    return rig.now - from
  }
  t.equal(lasts(silent, silent), 550)
  t.equal(lasts(ended, silent), 200)
  t.equal(lasts(silent, ended), 200)
  t.equal(lasts(ended), 550, 'a member that was not suspected before gets the usual time')
  const rig = new Rig(ASKS).start('b', 'c', 'd', 'e').quiet()
  for (const accuser of [16, 32, 48]) {
    rig.receive('b', { updates: [claim('c', 10, SUSPECT, accuser | core.EVIDENCE.reset)] })
  }
  rig.runTo(rig.now + 250)
  const verdicts = rig.take().flatMap(({ packet }) => packet.updates)
  const verdict = verdicts.find(({ word }) => word === ((10 << 2) | FAULTY))
  t.equal(Number(verdict?.accuser) & 3, core.EVIDENCE.reset)
})

t.test('an accuser immediately receives our record, even long after we have refuted', async (t) => {
  const rig = new Rig(ASKS).start('b', 'c', 'd').quiet()
  for (const _ of [1, 2]) {
    rig.receive('b', { updates: [claim('a', 100, SUSPECT, 8)] })
    const [answer] = rig.take()
    t.equal(nameOf(answer.to), 'b')
    t.match(answer.packet.updates, [{ word: 101 << 2 }])
    rig.runTo(rig.now + 5_000).take()
  }
  const ping = { sequence: 7, target: Buffer.from('a') }
  rig.receive('b', { ping, updates: [claim('a', 101, SUSPECT, 8)] })
  const [ack, ...more] = rig.take()
  t.same(
    [ack.packet.body, more.length],
    ['ack', 0],
    'the record is piggybacked on an ack that is due anyway',
  )
  t.ok(ack.packet.updates.some(({ word }) => word === 102 << 2))
  rig.receive('stranger', { updates: [claim('a', 102, SUSPECT, 8)] })
  t.notOk(to(rig.take()).includes('undefined'), 'an unknown sender receives no record')
})

t.test('a few members remind a suspect once per period, even if it is degraded', async (t) => {
  const told = (members: number, degraded = false): number => {
    const names = Array.from({ length: members - 1 }, (_, i) => String.fromCharCode(98 + i))
    const rig = new Rig(ASKS).start(...names)
    const slow = { ...alive('c', 11), degraded }
    rig.receive('b', { updates: [slow, claim('c', 11, SUSPECT, 8)] }).take()
    let times = 0
    while (rig.standing('c') === SUSPECT && rig.now < 10_000) rig.runTo(rig.now + 100)
    for (const { packet, to } of rig.take()) {
      // Count only the packets that notify the suspect directly. Ignore the regular gossip rounds,
      // which go to three members at a time.
      if (packet.body === undefined && packet.updates.length === 1 && nameOf(to) === 'c') times++
    }
    return times
  }
  const [few, many] = [told(4), told(25)]
  t.ok(few > many, `${few} times, ${many} times`)
  t.equal(told(4, true), few)
})
