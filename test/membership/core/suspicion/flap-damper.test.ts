import * as core from '../../../../lib/membership/core/index.js'
import { FlapDamper } from '../../../../lib/membership/core/suspicion/flap-damper.js'
import type { MemberIndex } from '../../../../lib/membership/core/view/member-directory.js'
import { accuser, dead, alive, claim, Rig } from '../rig.js'
import t from 'tap'

const { FAULTY, LEFT, SUSPECT } = core

const asIndex = (n: number): MemberIndex => n as MemberIndex

t.test(
  'a flapping member is suspected for longer until it has been stable for a while',
  async (t) => {
    const span = {
      minMs: 100,
      maxMs: 600,
      confirmations: 3,
      evidenceMs: 1,
      unheardMs: 50,
      evidenceNeeded: 3,
    }
    const flaps = new FlapDamper()
    const least = (now: number): number => flaps.stretch(span, now, asIndex(1)).minMs
    flaps.recordSuspicionEnd(0, asIndex(1))
    t.equal(least(0), 100)
    flaps.recordReturn(0, asIndex(1))
    t.equal(least(1), 100, 'a single return is not flapping')
    flaps.recordReturn(1_000, asIndex(1))
    t.equal(least(1_000), 400)
    flaps.recordReturn(2_000, asIndex(1))
    t.equal(least(2_000), 800)
    t.equal(flaps.stretch(span, 2_000, asIndex(1)).maxMs, 800)
    flaps.recordSuspicionEnd(600_000, asIndex(1))
    t.equal(least(1_199_999), 800, 'a suspicion in between extends the damping')
    t.equal(least(1_200_000), 100)
    flaps.recordSuspicionEnd(1_300_000, asIndex(1))
    t.equal(least(1_300_000), 100)
    flaps.recordReturn(1_300_000, asIndex(1))
    t.equal(least(1_300_000), 100, 'the damping is reset after a stable period')
    flaps.recordReturn(1_300_000, asIndex(1))
    flaps.forget(asIndex(1))
    t.equal(least(1_300_000), 100)
  },
)

t.test(
  'only a return from faulty counts as a flap, and only a suspicion extends the damping',
  async (t) => {
    const rig = new Rig().start('b', 'c', 'd', 'e').quiet()
    const lasts = (name: string, incarnation: number): number => {
      rig.receive('b', { updates: [claim(name, incarnation, SUSPECT, accuser('b'))] })
      const { startedAt, deadline } = rig.node.inside.suspicions.of(rig.node.table.findId(name))!
      return deadline - startedAt
    }
    const usual = lasts('c', 10)
    const back = (name: string, state: core.State): void => {
      for (const incarnation of [20, 30, 40]) {
        const gone = state === FAULTY ? dead(name, incarnation - 1) : []
        rig.receive('b', { updates: [...gone, claim(name, incarnation - 1, state)] })
        rig.receive(name, { updates: [alive(name, incarnation)] })
      }
    }
    back('d', LEFT)
    t.equal(lasts('d', 40), usual, 'a planned restart is not a flap')
    back('e', FAULTY)
    t.ok(lasts('e', 40) > usual)
    // A metadata change does not extend the damping, so the flap history expires after ten minutes.
    rig.receive('e', { updates: [alive('e', 41)] })
    rig.answering = true
    rig.runTo(rig.now + 400_000)
    for (const name of ['c', 'd']) rig.receive(name, { updates: [alive(name, 60)] })
    rig.receive('e', { updates: [alive('e', 42, 'new')] })
    rig.runTo(rig.now + 300_000)
    t.equal(lasts('e', 42), usual)
  },
)
