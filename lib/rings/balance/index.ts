/**
 * Load balancing for a ring with the `balance` option. Members measure the load of their slots, and
 * override the placement of single slots with pins. Like the ownership protocol, this layer is a pure
 * state machine. It changes only the placement, so no guarantee of ownership depends on it.
 */
export { Balancer, type BalancerHost, ROUND_MS } from './balancer.js'
export { LoadMeter } from './load-meter.js'
export type { SlotRuns } from './work-meter.js'
export { type BalanceMessage, type Refusal, isBalanceMessage } from './messages.js'
