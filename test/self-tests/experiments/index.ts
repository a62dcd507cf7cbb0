import { linearizability } from './linearizability.js'
import { negativeControls } from './negative-controls.js'
import { deliveries } from './deliveries.js'
import { evidence } from './evidence.js'
import type { Experiment } from './experiment.js'
import * as Memberlist from './memberlist.js'
import * as Owning from './ownership.js'
import { newcomers } from './newcomers.js'
import { partitionFamily } from './partition-family.js'
import * as Rapid from './rapid.js'
import * as Rings from './ring.js'
import * as Swim from './swim.js'
import { tradeoff } from './tradeoff.js'

export type { Experiment, Row } from './experiment.js'

/** All built-in experiments, grouped by the paper or system that serves as their baseline. */
export const EXPERIMENTS: readonly Experiment[] = [
  Swim.firstDetection,
  Memberlist.crash,
  newcomers,
  tradeoff,
  evidence,
  Rapid.bootstrap,
  Rapid.crash,
  Rapid.bandwidth,
  Rapid.flipFlop,
  Rapid.heavyLoss,
  partitionFamily,
  Owning.failover,
  Owning.fencing,
  linearizability,
  deliveries,
  negativeControls,
  Rings.balance,
  Rings.bound,
  Rings.order,
]
