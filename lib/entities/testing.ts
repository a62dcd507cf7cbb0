/**
 * Exposes the internals of the entity runtime so that the simulator can inject bugs. The package
 * does not export this module.
 */
export { EntityClient } from './client/entity-client.js'
export { EntityHost } from './host/entity-host.js'
export { EntityLane } from './host/entity-lane.js'
export { Outbox } from './host/outbox.js'
export { Turn } from './host/turn.js'
export { WakeScheduler } from './host/wake-scheduler.js'
