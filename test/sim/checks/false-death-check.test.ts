import t from 'tap'
import * as core from '../../../lib/membership/core/index.js'
import { falseDeathCheck } from '../../../sim/checks/false-death-check.js'

/**
 * Node 0 suspects node 1 during a partition, and declares it faulty ten seconds after the partition
 * has healed. Returns whether the check reports the verdict.
 */
function isReported(hasSuspectForgottenAccuser: boolean): boolean {
  let [isConnected, reports] = [false, 0]
  const world = {
    nodes: 2,
    now: 10_000,
    network: { connects: () => isConnected },
    truth: { up: [1, 1], leaving: [0, 0], stalledUntil: [0, 0], runsIn: () => true },
    engine: () => ({ table: { word: () => 0 } }),
  }
  const check = falseDeathCheck.start({ world, report: () => reports++ } as never)
  const changed = check.changed as (...args: number[]) => void
  changed(0, 1, core.ALIVE, core.SUSPECT)
  if (hasSuspectForgottenAccuser) changed(1, 0, core.FAULTY, core.ABSENT)
  isConnected = true
  world.now += 10_000
  changed(0, 1, core.SUSPECT, core.FAULTY)
  return reports > 0
}

t.test('a verdict after a partition is excused only if the suspect could not refute', async (t) => {
  t.ok(isReported(false))
  t.notOk(isReported(true))
})
