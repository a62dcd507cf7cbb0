import t from 'tap'
import * as core from '../../../../lib/membership/core/index.js'
import { median } from '../../../self-tests/experiments/experiment.js'
import { zoneLatency } from '../../../self-tests/experiments/zone-faults.js'
import { claim, Rig } from '../rig.js'

const { EVIDENCE, SUSPECT } = core
const PEERS = Array.from({ length: 100 }, (_, i) => String.fromCharCode(98 + i))
const { periodMs } = core.PROFILES.lan

const quietMember = () => new Rig({ protocol: core.protocolOptions('lan') }).start(...PEERS).quiet()

/** Reports suspects to a member, and returns the number of extra probes that it starts in a period. */
function extraProbes(rig, suspects, evidence = EVIDENCE.unheard) {
  let count = 0
  rig.send = (to, bytes, length) => {
    Rig.prototype.send.call(rig, to, bytes, length)
    if (rig.sent.at(-1).packet.ping && rig.node.inside.probe.isExtra) count++
  }
  const accusations = (name) => [16, 32, 48].map((by) => claim(name, 10, SUSPECT, by | evidence))
  rig.receive('b', { updates: suspects.flatMap(accusations) })
  for (let at = 0; at < periodMs; at++) {
    while (rig.answers.length > 0) rig.answers.shift()()
    rig.runTo(rig.now + 1)
  }
  return count
}

t.test('the report of an unreachable host causes four extra probes', async (t) => {
  const rig = quietMember()
  t.equal(extraProbes(rig, ['c']), 4)
  t.equal(extraProbes(rig, ['c']), 0, 'a repeated report causes none')
})

t.test('a suspect whose host responds causes no extra probes', async (t) => {
  for (const evidence of [EVIDENCE.silent, EVIDENCE.refused, EVIDENCE.reset]) {
    t.equal(extraProbes(quietMember(), ['c'], evidence), 0)
  }
})

t.test('after a burst, a member sends one extra probe in two periods', async (t) => {
  const rig = quietMember()
  const counts = PEERS.slice(1, 41).map((name) => extraProbes(rig, [name]))
  const total = counts.reduce((sum, count) => sum + count)
  t.ok(total >= 24 + 18 && total <= 24 + 21, `${total} probes in 40 periods`)
})

t.test('a member that loses packets sends no extra probes', async (t) => {
  const rig = quietMember()
  rig.answering = 'streams'
  rig.runTo(rig.now + 10 * periodMs)
  rig.answering = true
  t.equal(extraProbes(rig, ['c']), 0)
})

t.test('all survivors know every verdict of a lost zone within 3.5 s in the median', async (t) => {
  for (const nodes of [30, 100]) {
    const seconds = [1, 2, 3].map((seed) => zoneLatency(nodes, seed))
    t.ok(median(seconds) <= 3.5, `${nodes} members: ${seconds.join(', ')}`)
  }
})

t.test('timers that are up to 25 ms late do not stop the search', async (t) => {
  const seconds = [1, 2, 3, 4, 5].map((seed) => zoneLatency(30, seed, 25))
  t.ok(Math.max(...seconds) <= 4.5, seconds.join(', '))
})
