import {
  amplificationCheck,
  boundedQueuesCheck,
  malformedDatagramCheck,
  mergeOrderCheck,
  stoppedProcessCheck,
  sendLimitsCheck,
} from './robustness-checks.js'
import type { Check } from './check.js'
import {
  buddySystemCheck,
  localHealthCheck,
  relayCheck,
  probeFairnessCheck,
} from './probe-checks.js'
import {
  suspicionDeadlineCheck,
  refutationCheck,
  suspicionTimeoutCheck,
} from './suspicion-checks.js'
import { falseDeathCheck } from './false-death-check.js'
import * as ViewChecks from './view-checks.js'

const counterCheck: Check = {
  name: 'S26',
  says: 'every datagram and byte that a member sends is included in its traffic counters',
  frequency: 'packet',
  start({ world, report }) {
    const datagrams = new Float64Array(world.nodes)
    const bytes = new Float64Array(world.nodes)
    return {
      booted(index) {
        datagrams[index] = bytes[index] = 0
      },
      sent({ source, target, length }) {
        datagrams[source]++
        bytes[source] += length
        const { counters } = world.engine(source)
        // The engine's counters may exceed the totals that this check has observed, because the
        // engine also counts datagrams sent to addresses where no node exists.
        if (counters.datagramsSent >= datagrams[source] && counters.bytesSent >= bytes[source])
          return
        const counted = `${counters.datagramsSent} datagrams (${counters.bytesSent} bytes)`
        const actual = `${datagrams[source]} datagrams (${bytes[source]} bytes)`
        report('S26', source, target, `the counters show ${counted}, but the node sent ${actual}`)
      },
    }
  },
}

/**
 * The safety checks that observe a simulation while it runs. S21, S23 and S24 are not listed here,
 * because they compare whole runs (see `compareTwins`).
 */
export const SAFETY: readonly Check[] = [
  ViewChecks.incarnationBoundCheck,
  ViewChecks.monotonicStatusCheck,
  ViewChecks.stateOrderCheck,
  ViewChecks.announcedIncarnationCheck,
  refutationCheck,
  suspicionTimeoutCheck,
  suspicionDeadlineCheck,
  relayCheck,
  probeFairnessCheck,
  localHealthCheck,
  sendLimitsCheck,
  buddySystemCheck,
  ViewChecks.resurrectionCheck,
  ViewChecks.leaveIsFinalCheck,
  ViewChecks.eventSequenceCheck,
  mergeOrderCheck,
  malformedDatagramCheck,
  amplificationCheck,
  boundedQueuesCheck,
  stoppedProcessCheck,
  ViewChecks.clusterNameCheck,
  falseDeathCheck,
  counterCheck,
]
