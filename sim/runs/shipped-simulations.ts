import { BALANCE_SWEEP } from '../self-tests/entities/balance-sweep.js'
import { ENTITY_SWEEPS } from '../self-tests/entities/entity-sweeps.js'
import { type ShippedSimulation, USER_CODE_SWEEPS } from '../simulate/user-code-sweeps.js'

/** The simulations that `gyre sim` can run by name. */
export const SHIPPED_SIMULATIONS: ReadonlyMap<string, ShippedSimulation> = new Map([
  ...USER_CODE_SWEEPS,
  ...ENTITY_SWEEPS,
  ['entities-balance', BALANCE_SWEEP],
])
