import type { Cluster, ClusterRing } from '../../index.js'
import { addOperations } from '../backups/index.js'
import type { LossDetector } from '../stores/loss-detector.js'
import { memoryTableOf } from '../stores/memory/memory-store.js'
import { collector } from './collector.js'

const TOPIC = 'entities.acknowledge'

/** Lets an operator clear the reports of a type's losses on all hosts, until the ring closes. */
export function serveLossAcknowledgement(
  cluster: Cluster,
  ring: ClusterRing,
  detector: LossDetector | undefined,
): void {
  const clearEverywhere = collector(ring, TOPIC, () => {
    return { wasReported: (detector ?? memoryTableOf(ring)?.losses)?.acknowledge() === true }
  })
  addOperations(cluster, ring, {
    async acknowledge() {
      const { members, silent } = await clearEverywhere()
      const cleared = members.filter(({ wasReported }) => wasReported).map(({ member }) => member)
      return { cleared: cleared.toSorted(), silent }
    },
  })
}
