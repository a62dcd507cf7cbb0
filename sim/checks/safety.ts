import {
  amplificationCheck,
  boundedQueuesCheck,
  malformedDatagramCheck,
  mergeOrderCheck,
  stoppedProcessCheck,
  sendLimitsCheck,
} from './robustness-checks.js'
import type { Check } from './check.js'
import { counterCheck } from './counter-check.js'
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
