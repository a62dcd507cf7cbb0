import type { FaultSpec } from './fault-spec.js'
import { NETWORK_FAULTS } from './network-faults.js'
import type { FaultKind } from '../plans/plan.js'
import { PROCESS_FAULTS } from './process-faults.js'
import { PROGRAM_FAULTS } from './program-faults.js'

/** The definitions of all kinds of faults, keyed by the names used in scenarios. */
export const FAULTS: Readonly<Record<FaultKind, FaultSpec>> = {
  ...PROCESS_FAULTS,
  ...NETWORK_FAULTS,
  ...PROGRAM_FAULTS,
}
