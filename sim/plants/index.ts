import { DRIVER_PLANTS } from './driver-plants.js'
import { MEMBERSHIP_PLANTS } from './membership-plants.js'
import type { Plant } from './plant.js'
import { PLACEMENT_PLANTS } from './placement-plants.js'
import { PROBE_PLANTS } from './probe-plants.js'
import { RING_PLANTS } from './ring-plants.js'
import { WIRE_PLANTS } from './wire-plants.js'

export type { Plant } from './plant.js'

/**
 * All injectable bugs. They are used to verify that the simulator's checks detect real defects
 * (mutation testing).
 */
export const PLANTS: readonly Plant[] = [
  ...MEMBERSHIP_PLANTS,
  ...PROBE_PLANTS,
  ...PLACEMENT_PLANTS,
  ...RING_PLANTS,
  ...WIRE_PLANTS,
  ...DRIVER_PLANTS,
]

/**
 * Injects the named bug and returns a function that removes it. The caller must ensure that the
 * name exists.
 */
export function injectBug(name: string): () => void {
  return (PLANTS.find((plant) => plant.name === name) as Plant).plant()
}
