import t from 'tap'
import * as core from '../../../../lib/membership/core/index.js'
import { dead, Rig } from '../rig.js'

/** Returns an engine whose probe of `b` has failed, and a function that delivers the ack late. */
function afterFailedProbe() {
  const rig = new Rig().start('b').quiet()
  rig.answering = false
  while (rig.of('ping').length === 0) rig.runTo(rig.now + 1)
  const ack = { sequence: rig.of('ping')[0].packet.ping!.sequence }
  rig.runTo(rig.now + 300).take()
  return { rig, ack, roundTripMs: () => rig.node.roundTripMs(rig.node.table.findId('b')) }
}

t.test('a late ack is measured once, and verified with one more ping', async (t) => {
  const { rig, ack, roundTripMs } = afterFailedProbe()
  rig.receive('b', { ack }).receive('b', { ack })
  t.equal(roundTripMs(), 300)
  const pings = rig.of('ping')
  t.equal(pings.length, 1)
  const { staleAnswers } = rig.node.counters
  rig.runTo(rig.now + 1).receive('b', { ack: { sequence: pings[0].packet.ping!.sequence } })
  t.equal(roundTripMs(), 0, 'the member was only paused')
  t.equal(rig.node.counters.staleAnswers, staleAnswers)
})

t.test('an ack from another sender or without a sequence number is not measured', async (t) => {
  const { rig, ack, roundTripMs } = afterFailedProbe()
  rig.receive('c', { ack }).receive('b', { ack: { sequence: 0 } })
  t.equal(roundTripMs(), 0)
  t.equal(rig.node.roundTripMs(core.NO_MEMBER), 0)
})

t.test('a member that has failed is not pinged for measurement', async (t) => {
  const { rig, ack } = afterFailedProbe()
  rig.receive('c', { updates: dead('b', 10) }).receive('b', { ack })
  t.equal(rig.standing('b'), core.FAULTY)
  t.same(rig.of('ping'), [])
})
