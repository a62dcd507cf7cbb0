import { amplification, bounded, harmless, orderless, silent, sizes } from './robustness-checks.js'
import type { Check } from './check.js'
import { counting } from './counter-check.js'
import { buddy, health, probing, rounds } from './probe-checks.js'
import { deadlines, denial, suspicionTime } from './suspicion-checks.js'
import { touch } from './disturbance-tracker.js'
import * as Words from './view-checks.js'

/**
 * The safety checks that run along with a world. S21, S23 and S24 compare whole runs: see
 * `compareTwins`.
 */
export const SAFETY: readonly Check[] = [
  Words.origin,
  Words.rising,
  Words.once,
  Words.spoken,
  denial,
  suspicionTime,
  deadlines,
  probing,
  rounds,
  health,
  sizes,
  buddy,
  Words.noZombie,
  Words.leftForGood,
  Words.story,
  orderless,
  harmless,
  amplification,
  bounded,
  silent,
  Words.apart,
  touch,
  counting,
]
