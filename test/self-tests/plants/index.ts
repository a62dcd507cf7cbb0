import { CALL_ID_PLANTS } from './call-id-plants.js'
import { DRIVER_PLANTS } from './driver-plants.js'
import { ENTITY_PLANTS } from './entity-plants.js'
import { INTERRUPTION_PLANTS } from './interruption-plants.js'
import { FAIRNESS_PLANTS } from './fairness-plants.js'
import { ISOLATION_PLANTS } from './isolation-plants.js'
import { LOG_PLANTS } from './log-plants.js'
import { MEMBERSHIP_PLANTS } from './membership-plants.js'
import { OBJECT_PLANTS } from './object-plants.js'
import type { Plant } from './plant.js'
import { OPEN_TURN_PLANTS } from './open-turn-plants.js'
import { PLACEMENT_PLANTS } from './placement-plants.js'
import { PROBE_PLANTS } from './probe-plants.js'
import { PROCEDURE_PLANTS } from './procedure-plants.js'
import { QUEUE_PLANTS } from './queue-plants.js'
import { REPLICATION_PLANTS } from './replication-plants.js'
import { RING_PLANTS } from './ring-plants.js'
import { RUNNER_PLANTS } from './runner-plants.js'
import { TASK_PLANTS } from './task-plants.js'
import { WATCHER_PLANTS } from './watcher-plants.js'
import { WIRE_PLANTS } from './wire-plants.js'

export { REPLICATION_PLANTS }
export type { Plant } from './plant.js'

/**
 * The injectable bugs in membership and rings. They are used to verify that the simulator's checks
 * detect real defects (mutation testing).
 */
export const PLANTS: readonly Plant[] = [
  ...MEMBERSHIP_PLANTS,
  ...PROBE_PLANTS,
  ...PLACEMENT_PLANTS,
  ...RING_PLANTS,
  ...WIRE_PLANTS,
  ...DRIVER_PLANTS,
]

/** Every bug that `--plant` accepts. Only runs with entities can find the additional bugs. */
export const ALL_PLANTS: readonly Plant[] = [
  ...PLANTS,
  ...REPLICATION_PLANTS,
  ...ENTITY_PLANTS,
  ...INTERRUPTION_PLANTS,
  ...ISOLATION_PLANTS,
  ...LOG_PLANTS,
  ...CALL_ID_PLANTS,
  ...OPEN_TURN_PLANTS,
  ...PROCEDURE_PLANTS,
  ...TASK_PLANTS,
  ...WATCHER_PLANTS,
  ...RUNNER_PLANTS,
  ...FAIRNESS_PLANTS,
  ...QUEUE_PLANTS,
  ...OBJECT_PLANTS,
]

/**
 * Injects the named bug and returns a function that removes it. The caller must ensure that the
 * name exists.
 */
export function injectBug(name: string): () => void {
  return (ALL_PLANTS.find((plant) => plant.name === name) as Plant).plant()
}
