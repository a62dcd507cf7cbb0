export type { CheckedWorld, CheckContext, Violation } from './check.js'
export {
  isLoaded,
  LIVENESS,
  hasBusyRing,
  settleBoundMs,
  type RunSummary,
  type SettleCondition,
} from './liveness.js'
export { SafetyCheckRunner } from './safety-check-runner.js'
export { CHECK_DESCRIPTIONS } from './descriptions.js'
export { SAFETY } from './safety.js'
export { SITUATIONS, SituationCoverageTracker } from './situation-coverage-tracker.js'
