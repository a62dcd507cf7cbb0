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
import { buddySystemCheck, health, relayCheck, probeFairnessCheck } from './probe-checks.js'
import {
  suspicionDeadlineCheck,
  refutationCheck,
  suspicionTimeoutCheck,
} from './suspicion-checks.js'
import { falseDeathCheck } from './disturbance-tracker.js'
import * as Words from './view-checks.js'

/**
 * The safety checks that observe a simulation while it runs. S21, S23 and S24 are not listed here,
 * because they compare whole runs (see `compareTwins`).
 */
export const SAFETY: readonly Check[] = [
  Words.incarnationBoundCheck,
  Words.monotonicStatusCheck,
  Words.stateOrderCheck,
  Words.announcedIncarnationCheck,
  refutationCheck,
  suspicionTimeoutCheck,
  suspicionDeadlineCheck,
  relayCheck,
  probeFairnessCheck,
  health,
  sendLimitsCheck,
  buddySystemCheck,
  Words.resurrectionCheck,
  Words.leaveIsFinalCheck,
  Words.eventSequenceCheck,
  mergeOrderCheck,
  malformedDatagramCheck,
  amplificationCheck,
  boundedQueuesCheck,
  stoppedProcessCheck,
  Words.clusterNameCheck,
  falseDeathCheck,
  counterCheck,
]
