import * as core from '../../lib/membership/core/index.js'
import type { Check } from './check.js'
import { AFTERMATH_MS, NodePairHealthTracker } from './node-pair-health-tracker.js'
import { NodePairTable } from './node-pair-table.js'

export const falseDeathCheck: Check = {
  name: 'S25',
  says: 'a running member is never declared faulty by a peer that has always been able to reach it',
  frequency: 'second',
  maxNodes: 64,
  start({ world, report }) {
    const tracker = new NodePairHealthTracker(world)
    /**
     * For each pair of nodes, records whether a fault was affecting either node or their link when
     * the observer began to suspect the subject. The value is 1 if so, and 0 otherwise.
     */
    const disturbed = new NodePairTable(world.nodes, 0)
    /**
     * For each pair of nodes, the time at which the observer rediscovered the subject after
     * removing it from the member table. The value is Infinity until the subject is rediscovered.
     */
    const forgottenUntil = new NodePairTable(world.nodes, -Infinity)
    // Once a suspect has removed its accuser from the member table, it no longer sends refutations
    // to that accuser. If a partition lasts longer than `tombstoneMs`, a suspicion can therefore
    // expire unrefuted even after the partition has healed.
    const couldNotRefute = (observer: number, subject: number): boolean =>
      disturbed.get(observer, subject) === 1 &&
      world.now - forgottenUntil.get(subject, observer) < AFTERMATH_MS
    return {
      booted(index) {
        tracker.booted(index)
        forgottenUntil.clear(index)
      },
      fault: (name, nodes, begins) => tracker.fault(name, nodes, begins),
      second: () => tracker.second(),
      changed(observer, subject, from, to) {
        if (subject >= world.nodes || from === to) return
        if (to === core.ABSENT) forgottenUntil.set(observer, subject, Infinity)
        else if (forgottenUntil.get(observer, subject) === Infinity) {
          forgottenUntil.set(observer, subject, world.now)
        }
        if (to !== core.FAULTY) {
          const isDisturbed = to === core.SUSPECT && !tracker.isUndisturbed(observer, subject)
          return disturbed.set(observer, subject, Number(isDisturbed))
        }
        const word = world.engine(observer).table.word(subject as core.MemberIndex)
        if (!world.truth.runsIn(subject, core.incarnationOf(word))) return
        if (!tracker.isUndisturbed(observer, subject) || couldNotRefute(observer, subject)) return
        report(
          'S25',
          observer,
          subject,
          'the member was declared faulty although it was healthy and reachable',
        )
      },
    }
  },
}
